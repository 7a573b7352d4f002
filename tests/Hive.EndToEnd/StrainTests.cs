using Hive.EndToEnd.World;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>A leader that still sends heartbeats but cannot keep up, with real processes.</summary>
public sealed class StrainTests
{
    [Fact]
    public async Task Leader_without_enough_processor_time_hands_over_with_a_reason()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await using SteadyWriter writer = SteadyWriter.Start(cluster, "k/");
        await writer.MoreAsync(50, "at first");
        await StarveUntilLeaderHandsOverAsync(cluster);
        await writer.MoreAsync(50, "after it");
        await writer.MustAllBeThereAsync(cluster);
    }

    /// <summary>
    /// Pauses the queens for three quarters of the time, always for less than an election time-out.
    /// The followers pause too, because on a busy machine they could replace the leader first.
    /// </summary>
    private static async Task StarveUntilLeaderHandsOverAsync(TestCluster cluster)
    {
        int[] ids = [.. cluster.Queens.Select(cluster.ProcessId)];
        bool HasHandedOver(string queen) =>
            cluster.Printed(queen, "log").Contains("hands over its leadership: its processor", StringComparison.Ordinal);
        using var stop = new CancellationTokenSource();
        Task starving = Task.Factory.StartNew(
            () => Starve(ids, stop.Token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            await Poll.UntilAsync(() => cluster.Queens.Any(HasHandedOver), "the leader hands over");
            string slow = cluster.Queens.First(HasHandedOver);
            await Poll.UntilAsync(async () => await cluster.LeaderAsync() != slow, $"{slow} leads no more");
        }
        finally
        {
            await stop.CancelAsync();
            await starving;
        }
    }

    private static void Starve(int[] processes, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            foreach (int process in processes) Signals.Send(process, Signal.Stop);
            stop.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(120));
            foreach (int process in processes) Signals.Send(process, Signal.Continue);
            stop.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(30));
        }
    }
}
