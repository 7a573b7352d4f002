using Hive.Client.Connections;
using Hive.Client.Kubernetes;

namespace Hive.TestKit.Racks;

/// <summary>A machine with one queen and one drone. The script <c>lone-machine</c> lists its engines and traits.</summary>
public sealed class LoneMachine : IAsyncDisposable
{
    public const string Node = "/api/v1/nodes/drone";
    private const string Started = "process ";
    private readonly Running _script;
    private KubernetesClient? _client;

    private LoneMachine(string engine, string[] traits)
    {
        (Address, string pods, string services) = traits.Contains("ipv6")
            ? ("[fd17::2]", "fd42::/48", "fd43::/112")
            : ("198.18.0.2", "10.42.0.0/16", "10.43.0.0/16");
        File.WriteAllText(Path.Combine(Folder, "cluster.json"), $$"""
            {"name":"lone","data":"state","podRange":"{{pods}}","serviceRange":"{{services}}",
             "queens":[{"name":"queen","peer":"{{Address}}:2380","etcd":"{{Address}}:2379","api":"{{Address}}:6443"}],
             "drones":[{"name":"drone","listen":"{{Address}}:10250","runtime":"{{(engine is "runc" or "crun" ? "process" : engine)}}"}]}
            """);
        string script = Path.Combine(Rack.Files, "lone-machine");
        _script = new Running(Tool.Start(script, [Folder, Tool.Hive, engine, .. traits]));
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("hive-lone-").FullName;

    /// <summary>As a URL has it.</summary>
    public string Address { get; }

    /// <summary>The file of the machine's network namespace.</summary>
    public string Place { get; private set; } = "";

    public KubernetesClient Client => _client!;

    public static async Task<LoneMachine> StartAsync(string engine, params string[] traits)
    {
        Needs.Root();
        Needs.Installed("unshare", "nsenter", "ip", "nft", "runc", "/bin/busybox");
        var machine = new LoneMachine(engine, traits);
        try
        {
            await machine.BootAsync();
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    public async Task<ToolResult> HiveAsync(params string[] arguments) => (await Tool.RunAsync("nsenter",
        [$"--net={Place}", Tool.Hive, "--kubeconfig", Path.Combine(Folder, "state", "kubeconfig"), .. arguments])).Must();

    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        _script.Process.StandardInput.Close();
        await _script.EndAsync();
        await _script.DisposeAsync();
        await File.WriteAllLinesAsync(Path.Combine(TestLogs.CreateFolder(Path.GetFileName(Folder)), "machine.log"), _script.Lines);
        Directory.Delete(Folder, recursive: true);
    }

    private async Task BootAsync()
    {
        static bool IsStart(string line) => line.StartsWith(Started, StringComparison.Ordinal);
        await _script.UntilAsync(lines => lines.Any(IsStart) || _script.Process.HasExited);
        string start = _script.Lines.FirstOrDefault(IsStart) ?? throw new InvalidOperationException(await _script.AllTextAsync());
        Place = $"/proc/{start[Started.Length..]}/ns/net";
        SocketsHttpHandler handler = Probe.Handler(Path.Combine(Folder, "state", "pki", "admin"), Place);
        _client = new KubernetesClient(new QueenPool([new Uri($"https://{Address}:6443")], handler));
        await Client.SetNodeTimeoutAsync(ClusterApi.LongNodeTimeout);
        await _script.WriteAsync("\n");
    }
}
