using Hive.EndToEnd.World;
using Hive.TestKit;

namespace Hive.EndToEnd.Outages;

/// <summary>
/// Machines and a client on one segment, each a network namespace. A <see cref="SiteCluster"/> has a
/// queen on the first machine, and drones with the process runtime. Needs root.
/// </summary>
public sealed class Site : IAsyncDisposable
{
    /// <summary>The namespace of the segment's bridge. It runs no drone, and has no route to pods.</summary>
    public const int Client = 0;
    private readonly string _id = Path.GetRandomFileName()[..5];
    private readonly List<SiteCluster> _clusters = [];

    /// <summary>True if the pods and Services of its clusters also have IPv6 addresses.</summary>
    public bool IsDualStack { get; private init; }

    private int Machines { get; init; }

    public static async Task<Site> StartAsync(bool isDualStack = false, int machines = 2)
    {
        var site = new Site { IsDualStack = isDualStack, Machines = machines };
        try
        {
            await site.AddNamespaceAsync(Client);
            await site.RunAsync(Client, $"ip link add wire address {Hardware(Client)} up type bridge");
            await site.RunAsync(Client, $"ip addr add {Address(Client)}/24 dev wire");
            for (int i = 1; i <= machines; i++)
            {
                await site.AddMachineAsync(i);
                await site.PlugAsync(i, isPlugged: true);
            }
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    public static string Address(int machine) => $"10.217.0.{machine + 1}";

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

    /// <summary>Starts a cluster with one drone for each address, on machine 1 and the following ones.</summary>
    public Task<SiteCluster> StartClusterAsync(params string[] addresses) => StartClusterAsync(1, addresses);

    /// <summary>Starts a cluster whose first machines also have a queen each.</summary>
    public async Task<SiteCluster> StartClusterAsync(int queens, string[] addresses)
    {
        // Clusters on the same machines need different ports.
        var cluster = new SiteCluster(this, 16_400 + 10 * _clusters.Count);
        _clusters.Add(cluster);
        await cluster.StartAsync(addresses, queens);
        return cluster;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SiteCluster cluster in _clusters) await cluster.DisposeAsync();
        for (int i = 0; i <= Machines; i++) await Tool.RunAsync("ip", ["netns", "del", Name(i)]);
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

    private static string Hardware(int machine) => $"02:00:0a:d9:00:{machine + 1:x2}";

    private string Name(int machine) => $"hive-{_id}-{machine}";
}
