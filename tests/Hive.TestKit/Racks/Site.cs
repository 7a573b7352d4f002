namespace Hive.TestKit.Racks;

/// <summary>
/// The network of machines in namespaces: machines and a client on one segment. A <see cref="Rack"/>
/// boots machines on it, and a <see cref="SiteCluster"/> only starts processes in it. Needs root.
/// </summary>
public sealed class Site : IAsyncDisposable
{
    /// <summary>The namespace of the segment's bridge. It runs no drone, and has no route to pods.</summary>
    public const int Client = 0;

    /// <summary>The address of the test's own process after <see cref="ConnectTestAsync"/>.</summary>
    public const string TestAddress = "10.217.0.254";

    /// <summary>The second segment of a routed site, with its router and its one machine.</summary>
    private const string FarRouter = "10.217.1.1", FarMachine = "10.217.1.2", FarRouter6 = "fd17:0:0:1::1", FarMachine6 = "fd17:0:0:1::2";

    private readonly string _id = Path.GetRandomFileName()[..5];
    private readonly List<SiteCluster> _clusters = [];
    private bool _isTestConnected;

    /// <summary>True if the pods and Services of its clusters also have IPv6 addresses.</summary>
    public IReadOnlyList<SiteCluster> Clusters => _clusters;

    public bool IsDualStack { get; private init; }

    /// <summary>False if machines, pods and Services have only IPv6 addresses.</summary>
    public bool HasIPv4 { get; private init; } = true;

    private int Machines { get; init; }

    private bool IsRouted { get; init; }

    private string TestLink => $"ht{_id}";

    public static Task<Site> StartAsync(bool isDualStack = false, int machines = 2) =>
        BuildAsync(new Site { IsDualStack = isDualStack, Machines = machines }, site => site.AddSegmentAsync());

    /// <summary>The client is the router of all machines. The last machine has a segment of its own.</summary>
    public static Task<Site> StartRoutedAsync(int machines, bool hasIPv4 = true, bool hasIPv6 = false) => BuildAsync(
        new Site { IsDualStack = hasIPv4 && hasIPv6, HasIPv4 = hasIPv4, Machines = machines, IsRouted = true },
        async site =>
        {
            await site.AddSegmentAsync();
            await site.AddRoutesAsync(hasIPv6);
        });

    /// <summary>A script builds the namespaces PREFIX0 and so on, with both address families. It gets the prefix.</summary>
    public static Task<Site> StartByScriptAsync(string script, int machines) => BuildAsync(
        new Site { IsDualStack = true, Machines = machines },
        async site => (await Tool.RunAsync("bash", [script, site.Name(Client)[..^1]])).Must());

    /// <summary>The IPv4 address of a machine on the first segment.</summary>
    public static string Address(int machine) => $"10.217.0.{machine + 1}";

    /// <summary>The address at which a machine listens, as a URL has it.</summary>
    public string HostOf(int machine)
    {
        bool isFar = IsRouted && machine == Machines;
        if (HasIPv4) return isFar ? FarMachine : Address(machine);
        return $"[{(isFar ? FarMachine6 : Address6(machine))}]";
    }

    /// <summary>The file of a machine's network namespace.</summary>
    public string Place(int machine) => $"/run/netns/{Name(machine)}";

    /// <summary>Asks the machine's kernel, and starts no program.</summary>
    public bool HasAddress(int machine, string address) =>
        Inside.Run(Place(machine), () => File.ReadAllText("/proc/thread-self/net/fib_trie")).Contains(address, StringComparison.Ordinal);

    /// <summary>Runs a shell command in a machine's network namespace, and returns its output. Fails if the command fails.</summary>
    public async Task<string> RunAsync(int machine, string command) =>
        (await Tool.RunAsync("nsenter", [$"--net={Place(machine)}", "sh", "-ec", command])).Must().Output;

    /// <summary>Connects a machine to the segment, or takes it off. Its interface keeps its carrier.</summary>
    public Task PlugAsync(int machine, bool isPlugged) =>
        RunAsync(Client, $"ip link set to-{machine} {(isPlugged ? "master wire" : "nomaster")}");

    /// <summary>Gives a machine a new network namespace, as a reboot does. The machine is not plugged in afterwards.</summary>
    public async Task ResetAsync(int machine)
    {
        await RunAsync(Client, $"ip link del to-{machine}; ip netns del {Name(machine)}");
        await AddMachineAsync(machine);
    }

    /// <summary>Connects the test's own network to the segment. All sites have the same addresses, so only one can do that.</summary>
    public async Task ConnectTestAsync()
    {
        string taken = (await Tool.RunAsync("ip", ["address", "show", "to", TestAddress])).Must().Output;
        if (taken.Length > 0) throw new InvalidOperationException($"another run has {TestAddress}; start this one with tests/isolated");
        await RunAsync(Client, $"ip link add to-test up master wire type veth peer name {TestLink} netns {Environment.ProcessId}");
        _isTestConnected = true;
        (await Tool.RunAsync("ip", ["address", "add", $"{TestAddress}/24", "dev", TestLink])).Must();
        (await Tool.RunAsync("ip", ["link", "set", TestLink, "up"])).Must();
    }

    /// <summary>Starts a cluster with one drone for each address, on machine 1 and the following ones.</summary>
    public Task<SiteCluster> StartClusterAsync(params string[] addresses) => StartClusterAsync(1, addresses);

    /// <summary>Starts a cluster whose first machines also have a queen each.</summary>
    public Task<SiteCluster> StartClusterAsync(int queens, string[] addresses) =>
        StartClusterAsync(new SiteClusterOptions(addresses) { Queens = queens });

    /// <summary>Starts a cluster with a drone on each machine. Its queens run at the client.</summary>
    public Task<SiteCluster> StartClusterAtClientAsync(int queens, bool usesDocker) =>
        StartClusterAsync(new SiteClusterOptions([.. Enumerable.Range(1, Machines).Select(HostOf)])
        {
            Queens = queens,
            QueensAtClient = HostOf(Client),
            UsesDocker = usesDocker,
        });

    public async Task<SiteCluster> StartClusterAsync(SiteClusterOptions options)
    {
        // Clusters on the same machines need different ports.
        var cluster = new SiteCluster(this, options with { FirstPort = options.FirstPort + (10 * _clusters.Count) });
        _clusters.Add(cluster);
        await cluster.StartAsync();
        return cluster;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SiteCluster cluster in _clusters) await cluster.DisposeAsync();
        // The kernel removes a namespace and its links some time after its name, and the next site needs the address at once.
        if (_isTestConnected) await Tool.RunAsync("ip", ["link", "del", TestLink]);
        for (int i = 0; i <= Machines; i++) await Tool.RunAsync("ip", ["netns", "del", Name(i)]);
    }

    private static async Task<Site> BuildAsync(Site site, Func<Site, Task> buildAsync)
    {
        Needs.Root();
        try
        {
            await buildAsync(site);
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    private static string Address6(int machine) => $"fd17::{machine + 1}";

    private static string Hardware(int machine) => $"02:00:0a:d9:00:{machine + 1:x2}";

    private async Task AddSegmentAsync()
    {
        await AddNamespaceAsync(Client);
        await RunAsync(Client, $"ip link add wire address {Hardware(Client)} up type bridge");
        await RunAsync(Client, $"ip addr add {Address(Client)}/24 dev wire");
        for (int i = 1; i <= Machines; i++)
        {
            await AddMachineAsync(i);
            await PlugAsync(i, isPlugged: true);
        }
    }

    private async Task AddRoutesAsync(bool hasIPv6)
    {
        await PlugAsync(Machines, isPlugged: false);
        await RunAsync(Client, $"sysctl -qw net.ipv4.ip_forward=1; ip addr add {FarRouter}/24 dev to-{Machines}");
        await RunAsync(Machines, $"ip -4 addr flush dev eth0; ip addr add {FarMachine}/24 dev eth0");
        for (int i = 1; i <= Machines; i++)
        {
            // A machine without any IPv4 shows what still needs it.
            string router = i == Machines ? FarRouter : Address(Client);
            await RunAsync(i, HasIPv4 ? $"ip route add default via {router}" : "ip -4 addr flush dev eth0");
        }
        if (!hasIPv6) return;

        await RunAsync(Client, $"sysctl -qw net.ipv6.conf.all.forwarding=1; ip addr add {Address6(Client)}/64 dev wire nodad");
        await RunAsync(Client, $"ip addr add {FarRouter6}/64 dev to-{Machines} nodad");
        for (int i = 1; i <= Machines; i++)
        {
            (string own, string router) = i == Machines ? (FarMachine6, FarRouter6) : (Address6(i), Address6(Client));
            await RunAsync(i, $"ip addr add {own}/64 dev eth0 nodad; ip -6 route add default via {router}");
        }
    }

    private async Task AddNamespaceAsync(int machine)
    {
        (await Tool.RunAsync("ip", ["netns", "add", Name(machine)])).Must();
        await RunAsync(machine, "ip link set lo up");
    }

    private async Task AddMachineAsync(int machine)
    {
        await AddNamespaceAsync(machine);
        await RunAsync(Client, $"ip link add to-{machine} up type veth peer name eth0 address {Hardware(machine)} netns {Name(machine)}");
        await RunAsync(machine, $"ip addr add {Address(machine)}/24 dev eth0 && ip link set eth0 up");
    }

    private string Name(int machine) => $"hive-{_id}-{machine}";
}
