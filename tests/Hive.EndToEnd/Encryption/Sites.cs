using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Network.Encryption;
using Hive.TestKit;

namespace Hive.EndToEnd.Encryption;

/// <summary>The DaemonSet's pod on one machine.</summary>
/// <param name="Place">The file of its network namespace.</param>
internal sealed record SitePod(string Name, string Place, string[] Addresses);

/// <summary>A cluster on the machines of the script <c>sites</c>. Its queen has no drone beside it. Needs root.</summary>
internal sealed class Sites : IAsyncDisposable
{
    public const int Client = 7;
    public const string Balancer = "10.217.0.100";
    private const string Description = """
        {"name": "sites", "data": ".", "podRange": "10.42.0.0/16,fd42::/48", "serviceRange": "10.43.0.0/16,fd43::/112",
         "loadBalancerRange": "10.217.0.100-10.217.0.100",
         "queens": [{"name": "queen", "peer": "10.217.0.10:2380", "etcd": "10.217.0.10:2379", "api": "10.217.0.10:6443"}],
         "drones": [{"name": "drone-1", "listen": "10.217.0.1:10250", "runtime": "process"},
                    {"name": "drone-2", "listen": "10.217.0.2:10250", "runtime": "process"}]}
        """;
    private static readonly string Sources = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Encryption");
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-sites-").FullName;
    private readonly Dictionary<int, Process> _members = [];
    private readonly List<Task> _pumps = [];

    public KubernetesClient Api { get; private set; } = null!;

    public string Logs => TestLogs.CreateFolder(Prefix);

    private string Prefix => Path.GetFileName(_folder);

    private string ClusterFile => Path.Combine(_folder, "cluster.json");

    /// <summary>The only folder in the PATH of joined machines.</summary>
    private string Programs => Path.Combine(_folder, "bin");

    public string Place(int machine) => $"/run/netns/{Prefix}{machine}";

    public Process Member(int machine) => _members[machine];

    public string DataOf(int machine) => Path.Combine(_folder, machine > 2 ? $"joined-{machine}" : "", $"drone-{machine}");

    public static Socket SocketIn(string place, Func<Socket> create)
    {
        Socket? socket = null;
        string problem = Inside.Run(place, () => $"{socket = create()}");
        return socket ?? throw new IOException(problem);
    }

    public static Socket UdpIn(string place, int port = 0)
    {
        Socket socket = SocketIn(place, () => new Socket(SocketType.Dgram, ProtocolType.Udp) { Blocking = false });
        socket.Bind(new IPEndPoint(IPAddress.IPv6Any, port));
        return socket;
    }

    public async Task StartAsync()
    {
        (await Tool.RunAsync("bash", [Path.Combine(Sources, "sites"), Prefix])).Must();
        await File.WriteAllTextAsync(ClusterFile, Description);
        (await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", ClusterFile])).Must();
        Start(0);
        Api = new(new QueenPool([new Uri("https://10.217.0.10:6443")], Probe.Handler(Path.Combine(_folder, "pki", "admin"), Place(0))));
        await Api.SetNodeTimeoutAsync(ClusterApi.LongNodeTimeout);
        Start(1);
        Start(2);
        await Api.UntilNodesAreReadyAsync(2);
        await HiveAsync("apply", "-f", Path.Combine(Sources, "workload.yaml"));
    }

    public void Start(int machine) => Run(machine, machine == 0
        ? [Tool.Hive, "queen", "--cluster", ClusterFile, "--name", "queen"]
        : [Tool.Hive, "drone", "--cluster", ClusterFile, "--name", $"drone-{machine}", "--remove-pods-at-exit"]);

    /// <summary>The machines lack wireguard-go until <see cref="InstallAsync"/> adds it.</summary>
    public async Task JoinAsync(params int[] machines)
    {
        await InstallAsync("nft env setsid");
        string line = (await HiveAsync("token", "create")).Split('\n').First(one => one.StartsWith("hive join", StringComparison.Ordinal));
        foreach (int machine in machines)
        {
            Run(machine, ["env", $"PATH={Programs}", Tool.Hive, .. line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..],
                "--name", $"drone-{machine}", "--runtime", "process", "--data", Path.GetDirectoryName(DataOf(machine))!]);
        }
    }

    public Task InstallAsync(string programs) => ShellAsync(0, $"mkdir -p {Programs}; ln -s $(command -v {programs}) {Programs}");

    public Task KillAsync(int machine)
    {
        _members[machine].Kill();
        return _members[machine].WaitForExitAsync();
    }

    public async Task<string> HiveAsync(params string[] words) =>
        (await Tool.RunAsync("nsenter", [$"--net={Place(0)}", Tool.Hive, "--profile", Path.Combine(_folder, "client.json"), .. words]))
            .Must().Output;

    public async Task<string> ShellAsync(int machine, string script) =>
        (await Tool.RunAsync("nsenter", [$"--net={Place(machine)}", "bash", "-ec", script])).Must().Output.Trim();

    public Task<string> DeviceAsync(int machine) => ShellAsync(machine, "grep -o 'hwg[0-9a-f]*' /proc/self/net/dev || true");

    /// <summary>The public keys of a device's peers.</summary>
    public async Task<string[]> PeersAsync(int machine, string device)
    {
        var daemon = new WireGuardGo(device);
        IWireGuard guard = daemon.HasSocket ? daemon : new KernelWireGuard(device);
        Task<DeviceState>? read = null;
        string problem = Inside.Run(Place(machine), () => $"{read = guard.ReadAsync(CancellationToken.None)}");
        DeviceState state = await (read ?? throw new IOException(problem));
        return [.. state.Peers.Select(peer => peer.Key)];
    }

    /// <summary>The ids of the machine's processes of wireguard-go.</summary>
    public async Task<int[]> DaemonsAsync(int machine) =>
    [
        .. (await ShellAsync(machine, "pgrep --ns $$ --nslist net ^wireguard || true"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(id => int.Parse(id, CultureInfo.InvariantCulture)),
    ];

    public async Task<SitePod> PodAsync(int machine)
    {
        JsonNode pods = await Api.UntilAsync($"{ClusterApi.Core}/pods?labelSelector=app=web&fieldSelector=spec.nodeName=drone-{machine}",
            list => list.Items().Any(one => one.IsReady()), "the pod is ready");
        JsonNode pod = pods.Items().First(one => one.IsReady()), meta = pod["metadata"]!;
        return new SitePod($"{meta["name"]}", Path.Combine(DataOf(machine), "process", "pods", $"{meta["uid"]}", "network-0"),
            [.. pod["status"]!["podIPs"]!.AsArray().Select(one => $"{one!["ip"]}")]);
    }

    public async ValueTask DisposeAsync()
    {
        Api?.Dispose();
        foreach (int machine in _members.Keys)
        {
            await ShellAsync(machine,
                $"(ip rule; ip route show table all; nft list ruleset; wg) >'{Logs}/network-{machine}.txt' 2>&1 || true");
        }
        string[] killed = await Signals.TerminateAllAsync(_members.Select(one => ($"machine-{one.Key}", one.Value)));
        await Task.WhenAll(_pumps);
        foreach (int machine in Enumerable.Range(0, Client + 1).Where(machine => File.Exists(Place(machine))))
        {
            foreach (int daemon in await DaemonsAsync(machine)) Signals.Send(daemon, Signal.Terminate);
            await Tool.RunAsync("ip", ["netns", "del", $"{Prefix}{machine}"]);
        }
        IEnumerable<string> mounts = (await File.ReadAllLinesAsync("/proc/self/mounts")).Select(line => line.Split(' ')[1])
            .Where(at => at.StartsWith(_folder, StringComparison.Ordinal)).OrderDescending(StringComparer.Ordinal);
        foreach (string mount in mounts) await Tool.RunAsync("umount", ["-l", mount]);
        Directory.Delete(_folder, recursive: true);
        LateFailures.ReportKilled(killed, Logs);
    }

    private void Run(int machine, string[] command)
    {
        _members[machine] = Tool.Start("nsenter", [$"--net={Place(machine)}", .. command]);
        _pumps.Add(Tool.KeepOutputAsync(_members[machine], Logs, $"machine-{machine}"));
    }
}
