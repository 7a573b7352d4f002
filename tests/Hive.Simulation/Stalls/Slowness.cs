using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation.Stalls;

/// <summary>Delays that all members have alike, as under a hypervisor's backup.</summary>
internal sealed record Slowness(TimeSpan ShortestSync, TimeSpan LongestSync, TimeSpan RoundTrip)
{
    public static Slowness None { get; } = new(default, default, default);

    public static Slowness Draw(SimRandom random)
    {
        var longest = TimeSpan.FromMilliseconds(random.Pick([100, 150, 300, 500, 1000, 3000, 5000, 8000, 8000]));
        TimeSpan shortest = random.OneIn(2) ? longest : TimeSpan.FromMilliseconds(100);
        return new Slowness(shortest, longest, TimeSpan.FromMilliseconds(random.Pick([0, 0, 40, 100, 300, 300])));
    }

    public void ApplyTo(Cluster cluster)
    {
        cluster.Network.RoundTrip = RoundTrip;
        foreach (SimMember member in cluster.Members)
        {
            member.Disk.SyncTime = LongestSync == TimeSpan.Zero ? null : (ShortestSync, LongestSync);
        }
    }

    public override string ToString() =>
        $"syncs of {ShortestSync.TotalMilliseconds} to {LongestSync.TotalMilliseconds} ms, round trips of {RoundTrip.TotalMilliseconds} ms";
}
