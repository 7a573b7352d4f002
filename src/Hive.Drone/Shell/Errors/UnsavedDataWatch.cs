using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>Finds containers that write their data beside their claims. The next pod would start without that data.</summary>
internal sealed class UnsavedDataWatch(PodViews pods, KnownPaths paths, VolumeKeeper volumes)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(20);

    public BackgroundLoop Loop => BackgroundLoop.Every("unsaved-data", Period, LookAsync) with { Deadline = TimeSpan.FromMinutes(10) };

    public UnsavedData[] Current { get; private set; } = [];

    private async Task LookAsync(LoopRun run)
    {
        IEnumerable<UnsavedData?> all =
            from pod in pods.Current
            where pod.Desired is not null
            from container in pod.Desired!.Pod.Spec.Containers
            select Examine(pod.Desired!, container, pod.Observed?.Latest(container.Name));
        Current = await LongWork.RunAsync(() => all.OfType<UnsavedData>().ToArray()).WaitAsync(run.Cancellation);
    }

    private UnsavedData? Examine(DesiredPod pod, Container container, ObservedContainer? run)
    {
        if (run is not { Phase: ContainerPhase.Running } || paths.Find(run) is not { Layer.Length: > 0 } found) return null;
        try
        {
            if (!HasOnlyEmptyClaims(pod, container)) return null;
            (string folder, long bytes) = UnsavedFiles.FindLargest(found.Layer);
            return bytes >> 20 > 0 ? new UnsavedData(pod.Namespace, pod.Uid.Value, container.Name, folder, bytes >> 20) : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A folder went during the search. The next round looks again.
            return Current.FirstOrDefault(last => last.Uid == pod.Uid.Value && last.Container == container.Name);
        }
    }

    /// <summary>Only Hive's own volumes are searched, because that of a server may hang.</summary>
    private bool HasOnlyEmptyClaims(DesiredPod pod, Container container)
    {
        bool IsEmpty(Volume volume)
        {
            string source = volumes.SourceOf(pod, volume);
            return volumes.Folders.FolderOf(Path.GetFileName(source)) == source && UnsavedFiles.IsEmpty(source);
        }

        IEnumerable<string> written = container.VolumeMounts.Where(mount => !mount.ReadOnly).Select(mount => mount.Name);
        Volume[] claims = [.. pod.Pod.Spec.Volumes.IntersectBy(written, volume => volume.Name)
            .Where(volume => volume.PersistentVolumeClaim is { ReadOnly: false })];
        return claims.Length > 0 && claims.All(IsEmpty);
    }
}
