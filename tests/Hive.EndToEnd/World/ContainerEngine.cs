using System.Diagnostics;
using Hive.TestKit;

namespace Hive.EndToEnd.World;

/// <summary>
/// A separate dockerd for the test, with its own socket, images, containers and bridge. The real
/// one is not touched.
/// </summary>
public sealed class ContainerEngine : IAsyncDisposable
{
    private readonly string _folder, _logs;
    private readonly Process _process;
    private readonly Task _pumps;

    private ContainerEngine(string folder, Process process)
    {
        _folder = folder;
        _process = process;
        _logs = TestLogs.CreateFolder(Path.GetFileName(folder));
        _pumps = Tool.KeepOutputAsync(process, _logs, "dockerd");
    }

    public string Socket => Path.Combine(_folder, "docker.sock");

    /// <summary>Environment variables that make clients use this engine.</summary>
    public IReadOnlyDictionary<string, string> Environment => new Dictionary<string, string> { ["DOCKER_HOST"] = "unix://" + Socket };

    /// <summary>
    /// Needs root and the package docker.io; throws an error that says so if they are missing.
    /// </summary>
    /// <param name="bridge">Whether the engine has a bridge for containers. Several engines on one
    /// machine would use the same name for it.</param>
    public static async Task<ContainerEngine> StartAsync(bool bridge = true)
    {
        string folder = Directory.CreateTempSubdirectory("hive-engine-").FullName;
        Process process;
        try
        {
            process = Tool.Start("dockerd",
            [
                "-H", "unix://" + Path.Combine(folder, "docker.sock"), "--data-root", Path.Combine(folder, "data"), "--exec-root",
                Path.Combine(folder, "exec"),
                "--pidfile", Path.Combine(folder, "pid"),
                .. bridge ? new[] { "--bip", "172.30.0.1/16" } : ["--bridge", "none", "--iptables=false"],
            ]);
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            throw new InvalidOperationException(
                $"dockerd cannot be started ({missing.Message}): install the package docker.io, and run the tests as root", missing);
        }
        var engine = new ContainerEngine(folder, process);
        try
        {
            await Probe.UntilEngineAnswersAsync(engine.Socket, () =>
            {
                if (!process.HasExited) return;
                throw new InvalidOperationException($"dockerd ended:\n{File.ReadAllText(Path.Combine(engine._logs, "dockerd.log"))}");
            });
            return engine;
        }
        catch
        {
            await engine.DisposeAsync();
            throw;
        }
    }

    /// <summary>Output of a <c>docker</c> command.</summary>
    public async Task<string> RunAsync(params string[] arguments)
    {
        ToolResult result = await Tool.RunAsync("docker", arguments, Environment);
        return result.ExitCode == 0 ? result.Output : throw new InvalidOperationException(result.All);
    }

    /// <summary>
    /// Creates the image <c>local/box:1</c> with <c>/busybox</c>, and a link in <c>/bin</c> for
    /// each of its commands.
    /// </summary>
    public async Task ImportBusyboxAsync()
    {
        string folder = Directory.CreateTempSubdirectory("hive-image-").FullName, bin = Path.Combine(folder, "root", "bin"),
            tar = Path.Combine(folder, "image.tar");
        string busybox = new[] { "/bin/busybox", "/usr/bin/busybox" }.FirstOrDefault(File.Exists)
            ?? throw new InvalidOperationException("busybox is needed to make an image: install the package busybox-static");
        Directory.CreateDirectory(bin);
        File.Copy(busybox, Path.Combine(folder, "root", "busybox"));
        foreach (string command in (await Tool.RunAsync(busybox, ["--list"])).Must().Output.Split('\n',
            StringSplitOptions.RemoveEmptyEntries))
        {
            File.CreateSymbolicLink(Path.Combine(bin, command), "/busybox");
        }
        (await Tool.RunAsync("tar", ["-C", Path.Combine(folder, "root"), "-cf", tar, "busybox", "bin"])).Must();
        await RunAsync("import", tar, "local/box:1");
        Directory.Delete(folder, recursive: true);
    }

    public async ValueTask DisposeAsync()
    {
        await Signals.TerminateAsync(_process);
        await _pumps;
        _process.Dispose();
        // The engine does not unmount the namespace of containers in the host network.
        string mounts = Path.Combine(_folder, "exec", "netns");
        foreach (string mount in Directory.Exists(mounts) ? Directory.GetFiles(mounts) : []) await Tool.RunAsync("umount", ["-l", mount]);
        Directory.Delete(_folder, recursive: true);
    }
}
