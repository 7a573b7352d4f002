using Hive.Drone.Pods;
using Hive.Drone.Shell;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Serving;

/// <summary>
/// Size and free space of the claims that this node's pods use, under the names of a kubelet. A claim that is
/// a folder shows the file system that holds it.
/// </summary>
internal sealed class VolumeFigures(PodViews views, VolumeKeeper volumes) : IMetricsSource
{
    private readonly SpaceSampler _sampler = new();

    public void Write(MetricsText text)
    {
        var used = new Dictionary<string, Func<Task<DiskSpace?>>>(StringComparer.Ordinal);
        foreach (PodView pod in views.Current)
        {
            foreach (Volume volume in pod.Desired?.Pod.Spec.Volumes ?? [])
            {
                if (volume.PersistentVolumeClaim is not { } claim || pod.Memory.HasLeftVolumes) continue;
                if (pod.Memory.Volumes.GetValueOrDefault(volume.Name) is not { Prepared: true }) continue;
                string space = MetricsText.Quoted(pod.Desired!.Namespace), name = MetricsText.Quoted(claim.ClaimName);
                used[$"namespace={space},persistentvolumeclaim={name}"] = () => volumes.MeasureAsync(pod.Uid, volume.Name);
            }
        }
        SortedDictionary<string, DiskSpace> claims = _sampler.Measure(used);
        Each("kubelet_volume_stats_capacity_bytes", "Size of the file system that holds the claim.", disk => disk.Bytes);
        Each("kubelet_volume_stats_available_bytes", "Free space for users of that file system.", disk => disk.AvailableBytes);
        Each("kubelet_volume_stats_used_bytes", "Used space of that file system.", disk => disk.Bytes - disk.FreeBytes);
        Each("kubelet_volume_stats_inodes", "Inodes of that file system.", disk => disk.Inodes);
        Each("kubelet_volume_stats_inodes_free", "Free inodes of that file system.", disk => disk.FreeInodes);
        Each("kubelet_volume_stats_inodes_used", "Used inodes of that file system.", disk => disk.Inodes - disk.FreeInodes);

        void Each(string name, string help, Func<DiskSpace, long> value)
        {
            text.Family(name, "gauge", help);
            foreach ((string labels, DiskSpace disk) in claims) text.Sample(name, labels, value(disk));
        }
    }
}
