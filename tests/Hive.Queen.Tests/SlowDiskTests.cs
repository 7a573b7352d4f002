using Hive.Platform;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>Disks that are slow, but never stop.</summary>
public class SlowDiskTests
{
    [Fact]
    public async Task Leader_with_a_slow_disk_hands_over_with_a_reason()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, new QueenLimits
        {
            HandOverTicks = 50,
            LagMemoryTicks = 100,
            HandOverPause = TimeSpan.FromSeconds(1),
            // A busy machine must cause no election.
            ElectionTicks = 500,
        });
        int slow = await cluster.LeaderAsync();
        await cluster.StopAsync(slow);
        var slowness = new Slowness();
        cluster.DiskOf = at => new SyncDisk(new LinuxDisk(cluster.DirectoryOf(at)), () => Thread.Sleep(slowness.Sync));
        await cluster.StartMemberAsync(slow);
        await cluster.Eventually(() => cluster[slow].Status.Leader != default, "the member is back");
        await cluster[await cluster.LeaderAsync()].TransferLeadershipAsync(LocalCluster.IdOf(slow), CancellationToken.None);
        await cluster.Eventually(() => cluster[slow].Status.IsLeader, "the member leads again");
        using var stop = new CancellationTokenSource();
        Task writes = Task.WhenAll(Enumerable.Range(0, 3).Select(at => WriteAsync(cluster, at, stop.Token)));
        bool Said() => cluster.Lines.Any(l => l.Contains("hands over its leadership: its disk", StringComparison.Ordinal));
        slowness.Sync = TimeSpan.FromMilliseconds(400);
        await cluster.Eventually(Said, "it hands over, because its disk is behind");
        slowness.Sync = TimeSpan.Zero;
        await cluster.Eventually(() => cluster.Running.Any(m => m.Status.IsLeader) && !cluster[slow].Status.IsLeader, "another leads");
        await stop.CancelAsync();
        await writes;
    }

    [Fact]
    public async Task Slow_majority_replaces_its_leader_and_reports_its_disks()
    {
        var slowness = new Slowness();
        // The fixture would lengthen the default, and with it the time until a disk is called slow.
        var limits = new QueenLimits { RequestTimeout = TimeSpan.FromSeconds(6) };
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, limits, start: false);
        cluster.DiskOf = at => new SyncDisk(new LinuxDisk(cluster.DirectoryOf(at)), () => Thread.Sleep(slowness.Sync));
        for (int at = 0; at < 3; at++) await cluster.StartMemberAsync(at);
        await cluster.Eventually(() => !cluster.Running.Any(member => member.IsRebuilding), "a founded cluster");
        int leader = await cluster.LeaderAsync();
        QueenServer survivor = cluster[(leader + 1) % 3];

        slowness.Sync = TimeSpan.FromSeconds(1);
        await cluster[leader].KillAsync();

        await cluster.Eventually(async () => (await survivor.ProposeAsync(LocalCluster.Put("k", "v"), default)).Code == QueenCode.Ok
            && survivor.Status.SlowWrite > TimeSpan.Zero, "a write succeeds, and the disk is called slow");
        slowness.Sync = TimeSpan.Zero;
    }

    private static async Task WriteAsync(LocalCluster cluster, int at, CancellationToken stop)
    {
        for (int i = 0; !stop.IsCancellationRequested; i++) await cluster.MustPutAsync(at, $"{at}/{i}", "v");
    }

    private sealed class Slowness
    {
        public TimeSpan Sync { get; set; }
    }
}
