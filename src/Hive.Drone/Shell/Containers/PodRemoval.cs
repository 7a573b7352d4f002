using System.Collections.Immutable;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes;
using Microsoft.Extensions.Logging;

namespace Hive.Drone.Shell;

/// <summary>
/// Removes everything that a drone runs, if the drone will not return. Used for demonstrations, and
/// for machines that leave the cluster.
/// </summary>
internal static class PodRemoval
{
    /// <summary>
    /// Grace period of the containers. It is short, because the whole cluster or node is being
    /// removed.
    /// </summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    /// <returns>True if nothing is left.</returns>
    public static async Task<bool> RemoveAllAsync(IContainerRuntime runtime, ILogger log, CancellationToken cancellation)
    {
        try
        {
            ImmutableArray<ObservedPod> pods = await runtime.ListOwnAsync(cancellation);
            await Task.WhenAll(pods.Select(pod => RemoveAsync(runtime, pod, cancellation)));
            foreach (ObservedPod pod in pods) ControlGroups.RemoveForPod(runtime.ControlGroup, pod.Uid);
            return true;
        }
        catch (Exception failure) when (failure is RuntimeUnavailableException or OperationCanceledException or IOException)
        {
            log.PodsNotRemoved(failure.Message);
            return false;
        }
    }

    private static async Task RemoveAsync(IContainerRuntime runtime, ObservedPod pod, CancellationToken cancellation)
    {
        await Task.WhenAll(pod.Containers.Select(async container =>
        {
            await runtime.StopContainerAsync(container.RuntimeId, null, Grace, cancellation);
            await runtime.RemoveAsync(container.RuntimeId, cancellation);
        }));
        if (pod.Sandbox is not { } sandbox) return;
        await runtime.StopSandboxAsync(sandbox.RuntimeId, cancellation);
        await runtime.RemoveAsync(sandbox.RuntimeId, cancellation);
    }
}
