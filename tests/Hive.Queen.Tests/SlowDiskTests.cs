using Hive.Platform;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>A leader whose disk is much slower than the others, but never stops.</summary>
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

    private static async Task WriteAsync(LocalCluster cluster, int at, CancellationToken stop)
    {
        for (int i = 0; !stop.IsCancellationRequested; i++) await cluster.MustPutAsync(at, $"{at}/{i}", "v");
    }

    private sealed class Slowness
    {
        public TimeSpan Sync { get; set; }
    }
}
