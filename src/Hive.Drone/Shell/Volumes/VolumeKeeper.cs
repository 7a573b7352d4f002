using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Keeps the directories of pods, and passes each volume to the driver of its type.</summary>
internal sealed class VolumeKeeper
{
    private static readonly VolumePrograms Programs = new(VolumePrograms.UsualFolders);
    private readonly string _dataDirectory;
    private readonly CsiVolumes _csi;
    private readonly IVolumeDriver[] _drivers;

    public VolumeKeeper(
        string dataDirectory, ObjectSources sources, IQueenLink link, CsiVolumes csi, TimeProvider clock, long nodeMemoryBytes,
        ImageVolumes images, PodViews views)
    {
        (_dataDirectory, _csi) = (dataDirectory, csi);
        Folders = new ClaimFolders(dataDirectory);
        Holders = new ClaimHolders(Folders, VolumePath, csi, views);
        Folders.Snapshots.WritersOf = Holders.WritersOf;
        _drivers =
        [
            new EmptyDirs(nodeMemoryBytes),
            new HostPaths(),
            images,
            new ObjectVolumes(sources, new TokenKeeper(link, clock)),
            new ClaimedVolumes(link, Folders, Holders, Programs, csi),
            new NfsVolumes(Programs),
            csi,
        ];
    }

    public ClaimFolders Folders { get; }

    public ClaimHolders Holders { get; }

    /// <summary>The pod's directory on this node.</summary>
    public string PodDirectory(PodUid uid) => Path.Combine(_dataDirectory, "pods", uid.Value.Replace('/', '_'));

    public string VolumePath(PodUid uid, string volume) => Path.Combine(PodDirectory(uid), "volumes", volume);

    public async Task<OrderOutcome> PrepareAsync(DesiredPod pod, Volume volume, CancellationToken cancellation)
    {
        if (DriverOf(volume) is not { } driver)
        {
            string[] types = [.. _drivers.SelectMany(d => d.Types)];
            string known = $"{string.Join(", ", types[..^1])} and {types[^1]}";
            return OrderOutcome.Retry("FailedMount", $"this drone supports the volume types {known}");
        }
        try
        {
            return await driver.PrepareAsync(pod, volume, VolumePath(pod.Uid, volume.Name), cancellation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return OrderOutcome.Retry("FailedMount", failure.Message);
        }
    }

    public bool IsReadOnly(Volume volume) => DriverOf(volume)?.IsReadOnly(volume) == true;

    /// <summary>The path on this machine that is mounted for a volume.</summary>
    public string SourceOf(DesiredPod pod, Volume volume)
    {
        string path = VolumePath(pod.Uid, volume.Name);
        return DriverOf(volume)?.Source(volume, path) ?? path;
    }

    /// <summary>True if a volume's source lies in the drone's folder, and belongs neither to the machine nor to a server.</summary>
    public bool IsMadeHere(Volume volume, string source) => volume is { HostPath: null, Nfs: null, Csi: null }
        && (new FileInfo(source).LinkTarget ?? source).StartsWith(_dataDirectory.TrimEnd('/') + "/", StringComparison.Ordinal);

    /// <summary>Disk usage of the pod's emptyDir volumes, in bytes.</summary>
    public long DiskUse(DesiredPod pod) =>
        pod.Pod.Spec.Volumes.Where(v => v.EmptyDir is { } empty && empty.Medium.Length == 0).Sum(v => DiskUse(pod, v));

    public long DiskUse(DesiredPod pod, Volume volume) => DriverOf(volume)?.Usage(VolumePath(pod.Uid, volume.Name)) ?? 0;

    /// <summary>The file system of a persistent volume. This may hang, as its server or driver can.</summary>
    public Task<DiskSpace?> MeasureAsync(PodUid uid, string volume) => _csi.Knows(uid, volume)
        ? _csi.MeasureAsync(uid, volume)
        : Task.FromResult(Directory.Exists(VolumePath(uid, volume)) ? DiskCalls.SpaceAt(VolumePath(uid, volume)) : null);

    /// <summary>Releases the pod's volumes. Then unmounts everything below its directory, and deletes that.</summary>
    public async Task<OrderOutcome> CleanUpAsync(Order.CleanUp order, CancellationToken cancellation)
    {
        string directory = PodDirectory(order.Pod);
        try
        {
            foreach (IVolumeDriver driver in _drivers) await driver.ReleaseAsync(order.Pod, cancellation);
            if (order.KeepsFiles || !Directory.Exists(directory)) return OrderOutcome.Done;
            Mounts.Clear(directory);
            FileTree.Delete(directory);
            return OrderOutcome.Done;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return OrderOutcome.Retry("", failure.Message);
        }
    }

    private IVolumeDriver? DriverOf(Volume volume) => Array.Find(_drivers, driver => driver.Handles(volume));
}
