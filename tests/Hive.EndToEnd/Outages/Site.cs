using Hive.EndToEnd.World;

namespace Hive.EndToEnd.Outages;

/// <summary>
/// Two machines and a client on one segment, each a network namespace. Clusters run on the machines:
/// a queen on the first, and drones with the process runtime. Needs root.
/// </summary>
public sealed class Site : IAsyncDisposable
{
    /// <summary>The namespace of the segment's bridge. It runs no drone, and has no route to pods.</summary>
    public const int Client = 0;
    private const int Machines = 2;
    private readonly string _id = Path.GetRandomFileName()[..5];
    private readonly List<SiteCluster> _clusters = [];

    /// <summary>True if the pods and Services of its clusters also have IPv6 addresses.</summary>
    public bool IsDualStack { get; private init; }

    public static async Task<Site> StartAsync(bool isDualStack = false)
    {
        var site = new Site { IsDualStack = isDualStack };
        try
        {
            for (int i = 0; i <= Machines; i++)
            {
                (await Tool.RunAsync("ip", ["netns", "add", site.Name(i)])).Must();
                await site.RunAsync(i, "ip link set lo up");
            }
            await site.RunAsync(Client, $"ip link add wire up type bridge && ip addr add {Address(Client)}/24 dev wire");
            for (int i = 1; i <= Machines; i++)
            {
                await site.RunAsync(Client, $"ip link add to-{i} up master wire type veth peer name eth0 netns {site.Name(i)}");
                await site.RunAsync(i, $"ip addr add {Address(i)}/24 dev eth0 && ip link set eth0 up");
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

    /// <summary>Runs a shell command in a machine's network namespace, and returns its output. Fails if the command fails.</summary>
    public async Task<string> RunAsync(int machine, string command) =>
        (await Tool.RunAsync("nsenter", [$"--net={Place(machine)}", "sh", "-ec", command])).Must().Output;

    /// <summary>Starts a cluster with one drone for each address, on machine 1 and the following ones.</summary>
    public async Task<SiteCluster> StartClusterAsync(params string[] addresses)
    {
        // Clusters on the same machines need different ports.
        var cluster = new SiteCluster(this, 16_400 + 10 * _clusters.Count);
        _clusters.Add(cluster);
        await cluster.StartAsync(addresses);
        return cluster;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SiteCluster cluster in _clusters) await cluster.DisposeAsync();
        for (int i = 0; i <= Machines; i++) await Tool.RunAsync("ip", ["netns", "del", Name(i)]);
    }

    private string Name(int machine) => $"hive-{_id}-{machine}";
}
