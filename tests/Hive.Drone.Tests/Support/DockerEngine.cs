using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Xunit;

namespace Hive.Drone.Tests.Support;

/// <summary>
/// A separate Docker engine for the test run, with its own folders, socket and bridge. Without
/// dockerd the tests fail and are not skipped, because Hive promises that pods run on an engine.
/// </summary>
public sealed class DockerEngine : IContainerEngine, IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("hive-engine-").FullName;
    private readonly string _bridge = $"hv{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
    private Process? _engine;

    public string Runtime => "docker";
    public string Shell => "local/shell:1";
    public string Socket => Path.Combine(_directory, "docker.sock");

    /// <summary>A folder that the engine sees as empty, as a snap does.</summary>
    public string? HiddenFolder { get; init; }

    public async Task InitializeAsync()
    {
        await RunAsync("ip", "link", "add", "name", _bridge, "type", "bridge");
        await RunAsync("ip", "addr", "add", $"{FreeRanges.Next("10.213")}.1/24", "dev", _bridge);
        await RunAsync("ip", "link", "set", _bridge, "up");
        await StartAsync();
        await ImportAsync(Shell, "0");
    }

    public async Task StartAsync()
    {
        string[] line = HiddenFolder is null
            ? ["dockerd"]
            : ["unshare", "--mount", "sh", "-c", "mount -t tmpfs tmpfs \"$0\" && exec dockerd \"$@\"", HiddenFolder];
        var start = new ProcessStartInfo(line[0], line[1..]) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (string argument in new[]
        {
            "--data-root", Path.Combine(_directory, "data"), "--exec-root", Path.Combine(_directory, "exec"), "--pidfile",
            Path.Combine(_directory, "pid"),
            "-H", $"unix://{Socket}", "--bridge", _bridge, "--iptables=false", "--ip6tables=false", "--ip-masq=false",
            "--ip-forward=false", "--userland-proxy=false",
        })
        {
            start.ArgumentList.Add(argument);
        }
        _engine = Process.Start(start) ?? throw new InvalidOperationException("dockerd does not start: install docker.io");
        var words = new List<string>();
        _engine.ErrorDataReceived += (_, line) => { lock (words) words.Add(line.Data ?? ""); };
        _engine.BeginErrorReadLine();
        _engine.BeginOutputReadLine();
        await EngineSocket.UntilOpenAsync(_engine, Socket, words);
    }

    /// <summary>Kills the engine; its containers continue.</summary>
    public async Task KillAsync()
    {
        _engine!.Kill();
        await _engine.WaitForExitAsync();
        _engine.Dispose();
        File.Delete(Socket);
        // The engine starts its own containerd, which ends with it. Until the ended process is removed, the next engine
        // believes that it is still running.
        File.Delete(Path.Combine(_directory, "exec", "containerd", "containerd.pid"));
    }

    /// <summary>
    /// Removes the note that a container was started from the data of a stopped engine, as if the
    /// engine had crashed just before it wrote it.
    /// </summary>
    public async Task ForgetStartAsync(string container)
    {
        string file = Path.Combine(_directory, "data", "containers", container, "config.v2.json");
        JsonNode config = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        JsonObject state = config["State"]!.AsObject();
        (state["Running"], state["Pid"], state["StartedAt"]) = (false, 0, "0001-01-01T00:00:00Z");
        await File.WriteAllTextAsync(file, config.ToJsonString());
    }

    public async Task DisposeAsync()
    {
        if (_engine is not null)
        {
            await RunAsync("kill", "-TERM", _engine.Id.ToString(System.Globalization.CultureInfo.InvariantCulture));
            await _engine.WaitForExitAsync().WaitAsync(Poll.Limit);
            _engine.Dispose();
        }
        await RunAsync("ip", "link", "del", _bridge);
        await Leftovers.ClearAwayAsync(_directory);
        Directory.Delete(_directory, recursive: true);
    }

    public async Task ImportAsync(string reference, string user)
    {
        string tar = Path.Combine(_directory, $"image-{Guid.NewGuid():n}.tar");
        await BusyboxRoot.WriteAsync(tar);
        await RunAsync("docker", "-H", $"unix://{Socket}", "import", "--change", $"USER {user}", "--change",
            "ENV PATH=/bin", tar, reference);
    }

    /// <summary>The full ids of a pod's containers that the engine reports as running.</summary>
    public async Task<string[]> RunningOfAsync(string pod, string container)
    {
        Needs.Program("docker");
        var start = new ProcessStartInfo("docker") { RedirectStandardOutput = true };
        foreach (string argument in new[] { "-H", $"unix://{Socket}", "ps", "--quiet", "--no-trunc", "--filter",
            $"label=hive.io/pod-name={pod}", "--filter", $"label=hive.io/container={container}" })
        {
            start.ArgumentList.Add(argument);
        }
        using Process process = Process.Start(start)!;
        string printed = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return printed.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        Needs.Program(program);
        using Process process = Process.Start(program, arguments);
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)} failed");
    }
}

[CollectionDefinition("engine")]
public sealed class EngineTests : ICollectionFixture<DockerEngine>;
