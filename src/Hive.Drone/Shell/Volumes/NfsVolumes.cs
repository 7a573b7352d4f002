using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Exports of NFS servers. Each pod has its own mount, which ends with the pod's directory.</summary>
internal sealed class NfsVolumes(VolumePrograms programs) : IVolumeDriver
{
    public IReadOnlyList<string> Types => ["nfs"];

    public bool Handles(Volume volume) => volume.Nfs is not null;

    public bool IsReadOnly(Volume volume) => volume.Nfs!.ReadOnly;

    public string Source(Volume volume, string path) => VolumePrograms.PlaceFor(path);

    public async Task<OrderOutcome> PrepareAsync(DesiredPod pod, Volume volume, string path, CancellationToken cancellation)
    {
        await MountAsync(volume.Nfs!, [], isReadOnly: false, VolumePrograms.PlaceFor(path), cancellation);
        return OrderOutcome.Done;
    }

    public async Task MountAsync(
        NFSVolumeSource export, IReadOnlyList<string> options, bool isReadOnly, string place, CancellationToken cancellation)
    {
        if (VolumePrograms.IsMounted(place)) return;
        // The program would read such a name as an option.
        if (export.Server.StartsWith('-')) throw new VolumeException($"\"{export.Server}\" is not the name of an NFS server");
        string server = export.Server.Contains(':') && !export.Server.StartsWith('[') ? $"[{export.Server}]" : export.Server;
        await programs.MountAsync("mount.nfs", "nfs-common", $"{server}:{export.Path}", place,
            isReadOnly || export.ReadOnly ? [.. options, "ro"] : ["rw", .. options], cancellation);
    }
}
