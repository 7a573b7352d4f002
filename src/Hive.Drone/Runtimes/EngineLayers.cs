using Hive.Drone.Pods;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Deletes the files that ended containers have written outside their volumes. An engine does this only
/// when it removes a container, and the log would go with that.
/// </summary>
internal static class EngineLayers
{
    public static async Task EmptyAsync(IContainerRuntime engine, ObservedPod pod, CancellationToken cancellation)
    {
        foreach (ObservedContainer ended in pod.Containers.Where(container => container.Phase == ContainerPhase.Exited))
        {
            ContainerPaths? paths = await engine.FindPathsAsync(ended.RuntimeId, cancellation);
            if (Directory.Exists(paths?.Layer)) TryEmpty(paths.Layer);
        }
    }

    private static void TryEmpty(string layer)
    {
        try
        {
            using DirectoryHandle folder = DirectoryHandle.Open(layer);
            folder.Empty();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A drone without root cannot delete the files of other users. They go with the container, and the pod's volumes must not wait.
        }
    }
}
