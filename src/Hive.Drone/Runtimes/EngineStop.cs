using Hive.Drone.Contracts;
using Hive.Drone.Pods;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Stops a container through its engine, or directly if the engine does not answer. Containers continue to run without their engine, but a
/// pod that must be unique has to be stopped before its session ends.
/// </summary>
internal static class EngineStop
{
    /// <summary>
    /// An engine that has not stopped a container so long after its grace is not waited for: half of what a fence leaves until a unique pod
    /// must be dead.
    /// </summary>
    private static readonly TimeSpan EngineTimeout = DroneLimits.KillBudget / 2;

    /// <summary>An engine that is gone is asked again after so long to stop a container whose grace is not over.</summary>
    private static readonly TimeSpan EngineRetry = TimeSpan.FromMilliseconds(200);

    /// <param name="byEngine">Asks the engine to stop the container within what is left of its grace.</param>
    public static async Task<OrderOutcome> StopAsync(string runtimeId, TimeSpan grace, Func<TimeSpan, CancellationToken,
        Task<OrderOutcome>> byEngine, CancellationToken cancellation)
    {
        HostTime killAt = HostClock.Now() + (grace > TimeSpan.Zero ? grace : TimeSpan.Zero);
        while (true)
        {
            TimeSpan left = GracePeriod.Left(killAt, HostClock.Now());
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            patience.CancelAfter(TimeSpan.FromSeconds(WholeSeconds(left)) + EngineTimeout);
            try
            {
                return await byEngine(left, patience.Token);
            }
            catch (Exception failure) when (failure is RuntimeUnavailableException
                || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                left = GracePeriod.Left(killAt, HostClock.Now());
                // An engine that comes back meanwhile stops it gently. What is to be dead by a certain time does not wait until it is back.
                if (left <= TimeSpan.Zero)
                {
                    return ContainerProcesses.TryKill(runtimeId)
                        ? OrderOutcome.Done
                        : OrderOutcome.Retry("ContainerRuntimeUnavailable", failure.Message);
                }
                await Task.Delay(left < EngineRetry ? left : EngineRetry, cancellation);
            }
        }
    }

    /// <summary>As engines count a grace.</summary>
    public static long WholeSeconds(TimeSpan grace) => Math.Max(0, (long)Math.Ceiling(grace.TotalSeconds));
}
