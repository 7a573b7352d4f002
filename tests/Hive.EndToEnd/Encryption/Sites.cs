using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Network.Encryption;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Encryption;

/// <summary>The DaemonSet's pod on one machine.</summary>
/// <param name="Place">The file of its network namespace.</param>
internal sealed record SitePod(string Name, string Place, string[] Addresses);

/// <summary>A cluster on the machines of the script <c>sites</c>. Its queen has no drone beside it. Needs root.</summary>
internal sealed class Sites : IAsyncDisposable
{
    public const int Client = 7;
    public const string Balancer = "10.217.0.100";
    /// <summary>With this, the drones have their usual port.</summary>
    private const int FirstPort = Rack.DronePort - 3;
    private static readonly string Sources = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Encryption");
    private Site? _site;
    private SiteCluster? _cluster;

    public KubernetesClient Api => Cluster.Client;

    public SiteCluster Cluster => _cluster ?? throw new InvalidOperationException("the cluster has not started");

    /// <summary>The only folder in the PATH of joined machines.</summary>
    private string Programs => Path.Combine(Cluster.Folder, "bin");

    public string Place(int machine) => _site!.Place(machine);

    public string DataOf(int machine) => Path.Combine(Cluster.Folder, machine > 2 ? $"joined-{machine}" : "", $"drone-{machine}");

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
        _site = await Site.StartByScriptAsync(Path.Combine(Sources, "sites"), machines: Client);
        _cluster = await _site.StartClusterAsync(new SiteClusterOptions(["10.217.0.1", "10.217.0.2"])
        {
            QueensAtClient = "10.217.0.10",
            FirstPort = FirstPort,
            LoadBalancerRange = $"{Balancer}-{Balancer}",
        });
        await HiveAsync("apply", "-f", Path.Combine(Sources, "workload.yaml"));
    }

    /// <summary>The machines lack wireguard-go until <see cref="InstallAsync"/> adds it.</summary>
    public async Task JoinAsync(params int[] machines)
    {
        await InstallAsync("nft env setsid");
        string line = (await HiveAsync("token", "create")).Split('\n').First(one => one.StartsWith("hive join", StringComparison.Ordinal));
        string[] join = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..];
        foreach (int machine in machines)
        {
            Cluster.Start(SiteCluster.Drone(machine), ["env", $"PATH={Programs}", Tool.Hive, .. join,
                "--name", $"drone-{machine}", "--runtime", "process", "--data", Path.GetDirectoryName(DataOf(machine))!]);
        }
    }

    public Task InstallAsync(string programs) => ShellAsync(0, $"mkdir -p {Programs}; ln -s $(command -v {programs}) {Programs}");

    public async Task<string> HiveAsync(params string[] words) => (await Cluster.HiveAsync(words)).Must().Output;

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
        if (_site is null) return;
        await using Site site = _site;
        if (_cluster is null) return;

        string logs = await _cluster.KeepLogAsync();
        int[] machines = [.. Enumerable.Range(0, Client + 1)];
        foreach (int machine in machines)
        {
            const string State = "ip rule; ip route show table all; nft list ruleset; wg";
            await ShellAsync(machine, $"({State}) >'{logs}/network-{machine}.txt' 2>&1 || true");
        }
        await _cluster.DisposeAsync();
        foreach (int machine in machines)
        {
            foreach (int daemon in await DaemonsAsync(machine)) Signals.Send(daemon, Signal.Terminate);
        }
    }
}
