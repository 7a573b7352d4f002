using Hive.Drone.Contracts;
using Hive.Drone.Pods;

namespace Hive.Drone.Shell;

/// <summary>Tells in events how far a long pull has come. The pauses double, so that a slow pull makes few events.</summary>
/// <param name="progressOf">See <see cref="Runtimes.IContainerRuntime.PullProgressOf"/>.</param>
internal sealed class PullEvents(Func<string, string?> progressOf, Action<PodEvent> send, TimeProvider clock)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(3), LongestPause = TimeSpan.FromMinutes(1);

    public async Task<OrderOutcome> DuringAsync(Order.EnsureImage order, Task<OrderOutcome> pull)
    {
        for (TimeSpan pause = FirstPause; ; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            await ((Task)pull).WaitAsync(pause, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (pull.IsCompleted) return await pull;
            if (progressOf(order.Reference) is not { } progress) continue;
            send(new PodEvent(order.Of, false, "Pulling", $"Pulling image \"{order.Reference}\": {progress}", order.Container));
        }
    }
}
