using Hive.EndToEnd.World;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>A leader that still sends heartbeats but cannot keep up, with real processes.</summary>
public sealed class StrainTests
{
    /// <summary>
    /// On a busy machine the other members may replace a slow leader before it hands over. Then the
    /// test tries the next leader.
    /// </summary>
    private const int Tries = 5;

    [Fact]
    public async Task Leader_without_enough_processor_time_hands_over_with_a_reason()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await using SteadyWriter writer = SteadyWriter.Start(cluster, "k/");
        await writer.MoreAsync(50, "at first");
        bool said = false;
        for (int i = 0; i < Tries && !said; i++) said = await HandsOverWhenStarvedAsync(cluster, await cluster.LeaderAsync());
        Assert.True(said, "no leader handed over");
        await writer.MoreAsync(50, "after it");
        await writer.MustAllBeThereAsync(cluster);
    }

    /// <summary>
    /// Pauses the leader for three quarters of the time, always for less than an election time-out,
    /// until it is no longer the leader.
    /// </summary>
    private static async Task<bool> HandsOverWhenStarvedAsync(TestCluster cluster, string leader)
    {
        int id = cluster.ProcessId(leader);
        bool Said() => cluster.Printed(leader, "log").Contains("hands over its leadership: its processor", StringComparison.Ordinal);
        using var stop = new CancellationTokenSource();
        Task starving = Task.Factory.StartNew(
            () => Starve(id, stop.Token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            await Poll.UntilAsync(async () => Said() || await cluster.LeaderAsync() != leader, $"{leader} leads no more");
        }
        finally
        {
            await stop.CancelAsync();
            await starving;
        }
        return Said();
    }

    private static void Starve(int process, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && Signals.Send(process, Signal.Stop))
        {
            stop.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(120));
            Signals.Send(process, Signal.Continue);
            stop.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(30));
        }
    }
}
