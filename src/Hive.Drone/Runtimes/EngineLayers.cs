using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Deletes the files that ended containers have written outside their volumes. An engine does this only
/// when it removes a container, and the log would go with that.
/// </summary>
internal static class EngineLayers
{
    /// <summary>Returns a warning for each container whose files stay until its removal.</summary>
    public static async Task<List<OrderWarning>> EmptyAsync(IContainerRuntime engine, ObservedPod pod, CancellationToken cancellation)
    {
        List<OrderWarning> warnings = [];
        foreach (ObservedContainer ended in pod.Containers.Where(container => container.Phase == ContainerPhase.Exited))
        {
            ContainerPaths? paths = await engine.FindPathsAsync(ended.RuntimeId, cancellation);
            if (!Directory.Exists(paths?.Layer)) continue;
            try
            {
                using DirectoryHandle folder = DirectoryHandle.Open(paths.Layer);
                folder.Empty();
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // A drone without root cannot delete the files of other users. The pod's volumes must not wait for that.
                warnings.Add(new OrderWarning("FilesKept", $"the files of a container stay until the pod is deleted: {failure.Message}"));
            }
        }
        return warnings;
    }
}
