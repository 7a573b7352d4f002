namespace Hive.Benchmarks.Scale;

/// <summary>
/// A simulated drone's pause before a request that is no renewal. It lasts longer while the drones' shared
/// process is behind. Otherwise all connects time out in its queue, and their retries keep the queue full.
/// </summary>
internal static class DronePause
{
    private const int LongestQueue = 200;

    public static async Task WaitAsync(TimeSpan pause, CancellationToken cancellation)
    {
        await Task.Delay(pause, cancellation);
        while (ThreadPool.PendingWorkItemCount > LongestQueue)
        {
            await Task.Delay(TimeSpan.FromSeconds(1 + Random.Shared.NextDouble()), cancellation);
        }
    }
}
