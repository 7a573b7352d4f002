using Hive.Drone.Contracts;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Gives the writable layer of an ended container to its next attempt, which must not have started.
/// The former layer is empty afterwards, so a repeated order moves nothing.
/// </summary>
internal static class LayerHandover
{
    /// <summary>Returns a warning if the container starts without the files.</summary>
    public static async Task<OrderWarning[]> RunAsync(
        IContainerRuntime engine, ContainerSpec spec, string createdId, CancellationToken cancellation)
    {
        if (spec.Predecessor is null) return [];
        ContainerPaths? former = await engine.FindPathsAsync(spec.Predecessor, cancellation);
        ContainerPaths? next = await engine.FindPathsAsync(createdId, cancellation);
        if (former is not { Layer.Length: > 0 } || next is not { Layer.Length: > 0 })
        {
            return Warn(spec, $"the {engine.Name} runtime names no overlay for them");
        }
        try
        {
            Move(former.Layer, next.Layer);
            return [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Warn(spec, failure.Message);
        }
    }

    /// <summary>Call it only for an attempt that has never started, because a running program would lose its files.</summary>
    public static void EmptyScratch(ContainerSpec spec)
    {
        foreach (string path in spec.Attempt > 0 ? spec.Scratch : [])
        {
            using DirectoryHandle folder = DirectoryHandle.Open(path);
            folder.Empty();
        }
    }

    /// <summary>No overlay may be mounted on either folder.</summary>
    public static void Move(string former, string next)
    {
        if (!Directory.Exists(former) || !Directory.EnumerateFileSystemEntries(former).Any()) return;
        FileTree.Delete(next);
        WholeFiles.Rename(former, next);

        // An engine expects the folder until it removes the container.
        Directory.CreateDirectory(former);
    }

    private static OrderWarning[] Warn(ContainerSpec spec, string reason) =>
        [new OrderWarning("FilesLost", $"the container {spec.Container} starts without its files outside volumes: {reason}")];
}
