using Hive.Objects;

namespace Hive.Backups;

/// <summary>Names the paths of nodes to which pods write without a claim. No backup has their files. Pure.</summary>
internal static class UnsavedPaths
{
    private const int MostLines = 20;

    /// <summary>Returns lines for the account, one for each path of a namespace.</summary>
    public static IEnumerable<string> Describe(IEnumerable<Pod> pods)
    {
        var written =
            from pod in pods
            where !PodStatuses.HasEnded(pod)
            from volume in pod.Spec.Volumes
            where HoldsFiles(volume.HostPath) && IsWritten(pod, volume)
            select (pod.Namespace, volume.HostPath!.Path, Pod: pod.Name);
        string[] lines =
        [
            .. written.DistinctBy(one => (one.Namespace, one.Path))
                .Select(one => $"the hostPath {one.Path} of pod {one.Namespace}/{one.Pod} is left out, because Hive copies only claims"),
        ];
        return lines.Length <= MostLines ? lines : [.. lines.Take(MostLines), $"{lines.Length - MostLines} more hostPaths are left out"];
    }

    private static bool HoldsFiles(HostPathVolumeSource? host) => host is { Type: not ("Socket" or "CharDevice") };

    private static bool IsWritten(Pod pod, Volume volume) => pod.Spec.InitContainers.Concat(pod.Spec.Containers)
        .SelectMany(container => container.VolumeMounts)
        .Any(mount => mount.Name == volume.Name && !mount.ReadOnly);
}
