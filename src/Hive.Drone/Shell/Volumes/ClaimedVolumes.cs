using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>
/// Persistent volumes. A pod's volume is a link to a folder or device of this machine, or to a mount
/// that the drone or a CSI driver makes for the pod. So removing the pod keeps the data.
/// </summary>
internal sealed class ClaimedVolumes(IQueenLink link, IClaimFolders folders, ClaimHolders holders, VolumePrograms programs, CsiVolumes csi)
    : IVolumeDriver
{
    /// <summary>The other options belong to a whole file system, so they have no effect on a folder.</summary>
    private static readonly string[] FolderOptions =
        ["defaults", "ro", "rw", "exec", "noexec", "suid", "nosuid", "dev", "nodev", "noatime", "nodiratime", "relatime", "nosymfollow"];

    public IReadOnlyList<string> Types => ["persistentVolumeClaim", "ephemeral"];

    public bool Handles(Volume volume) => volume.PersistentVolumeClaim is not null || volume.Ephemeral is not null;

    public bool IsReadOnly(Volume volume) => volume.PersistentVolumeClaim is { ReadOnly: true };

    public string Source(Volume volume, string path) => folders.ReadLink(path) ?? path;

    public async Task<OrderOutcome> PrepareAsync(DesiredPod pod, Volume volume, string path, CancellationToken cancellation)
    {
        string name = PodClaims.NameOf(pod.Name, volume)!, place = VolumePrograms.PlaceFor(path);
        string? known = folders.ReadLink(path);
        async Task<CsiVolume> DescribeAsync() => CsiVolume.Of(volume, await FindAsync(pod, volume, path, cancellation));
        if (csi.Knows(pod.Uid, volume.Name)) return await csi.PrepareAsync(pod, volume.Name, path, DescribeAsync, cancellation);
        // The claim of an existing pod cannot change. So a drone without a connection to the queens can use the existing link.
        if (known == place && VolumePrograms.IsMounted(place)) return OrderOutcome.Done;
        // An engine would create a missing folder, and the pod would start without its data.
        if (known is not null && known != place)
        {
            if (folders.Exists(known)) return OrderOutcome.Done;
            string? obstacle = folders.Gate is { } gate ? await gate.FindObstacleAsync(pod, cancellation) : null;
            throw obstacle is null ? ClaimFolders.Missing(known, name) : new VolumeException(obstacle);
        }
        var (claim, persistent) = await FindAsync(pod, volume, path, cancellation);
        Task<OrderOutcome> ProvideAsync() => PrepareAsync(pod, volume, path, claim, persistent, cancellation);
        return await (known is null && PodClaims.IsForOnePod(claim) ? holders.PrepareAloneAsync(pod, name, ProvideAsync) : ProvideAsync());
    }

    private async Task<OrderOutcome> PrepareAsync(
        DesiredPod pod, Volume volume, string path, PersistentVolumeClaim claim, PersistentVolume persistent,
        CancellationToken cancellation)
    {
        bool isFirst = folders.ReadLink(path) is null;
        if (persistent.Spec.Csi is not null && !LocalStorage.Owns(persistent))
        {
            return await csi.PrepareAsync(pod, volume.Name, path, () => Task.FromResult(CsiVolume.Of(volume, (claim, persistent))),
                cancellation);
        }
        bool isBlock = persistent.Spec.VolumeMode == PersistentVolumeMode.Block || claim.Spec.VolumeMode == PersistentVolumeMode.Block;
        OrderOutcome done = LocalStorage.Owns(persistent) && isFirst && !isBlock
            ? await ProvideFolderAsync(pod, claim, persistent, cancellation)
            : OrderOutcome.Done;
        if (isFirst && folders.Gate is { } gate && gate.Guards(persistent))
        {
            await gate.AwaitStartAsync(persistent, pod.Pod.Spec.NodeName, cancellation);
        }
        string target = isBlock
            ? Device(persistent)
            : await MountAsync(pod, volume, persistent, VolumePrograms.PlaceFor(path), isFirst, cancellation);
        if (isFirst) folders.Link(path, target);
        string[] ignored = persistent.Spec.Nfs is null ? [.. persistent.Spec.MountOptions.Except(FolderOptions)] : [];
        return ignored.Length == 0 ? done : done with
        {
            Warnings = [.. done.Warnings, new("NotEnforced", $"volume {volume.Name} is a folder or device of the node, so it has none of "
                + $"the mountOptions {string.Join(", ", ignored)}. Set them where the node mounts its disk")],
        };
    }

    /// <summary>Checks that one of Hive's own volumes belongs on this node, and creates its folder if it is new.</summary>
    private async Task<OrderOutcome> ProvideFolderAsync(
        DesiredPod pod, PersistentVolumeClaim claim, PersistentVolume persistent, CancellationToken cancellation)
    {
        if (VolumeMove.Obstacle(persistent) is { } move) throw new VolumeException(move);
        if (LocalStorage.NodeOf(persistent) is { } node && node != pod.Pod.Spec.NodeName)
        {
            throw new VolumeException($"persistentvolume \"{persistent.Name}\" is on the node {node}; let the pod run there");
        }
        if (folders.Gate is { } gate) await gate.CopyOutAsync(persistent, cancellation);
        bool hasImage = StandbyStorage.RecordOf(persistent) is { IsStarted: true } or { Base: not null } or { IsUnconfirmed: true };
        // An empty folder beside an image would later count as a loaded backup, and replace the data.
        hasImage |= folders.Gate?.HasImage(persistent) == true;
        if (hasImage || !LocalStorage.MayCreateFolder(persistent, pod.Pod)) return OrderOutcome.Done;

        // A drone may read the original's claim only if one of its pods uses it. Otherwise nothing is paused anyway.
        string? original = claim.Spec.DataSourceRef?.Name ?? claim.Spec.DataSource?.Name;
        var pause = CopyPause.Of(original is null ? null : (await link.GetClaimAsync(pod.Namespace, original, cancellation)).Value);
        string? change = await folders.CreateAsync(persistent.Spec.Csi!, pause.Limit, cancellation);
        if (change is null || pause.IsOff) return OrderOutcome.Done;
        string warning = $"{claim.Name} is a clone of {original}, which {CopyPause.Changed}: {change}";
        return OrderOutcome.Done with { Warnings = [new(CopyPause.ChangedReason, warning)] };
    }

    private async Task<(PersistentVolumeClaim Claim, PersistentVolume Volume)> FindAsync(
        DesiredPod pod, Volume volume, string path, CancellationToken cancellation)
    {
        string name = PodClaims.NameOf(pod.Name, volume)!;
        // With the stored objects, a mount is made again after a reboot while no queen answers.
        PersistentVolumeClaim claim = VolumeException.Demand(
            folders.Keep(path, "claim", name, await link.GetClaimAsync(pod.Namespace, name, cancellation)),
            $"persistentvolumeclaim \"{name}\"");
        if (volume.Ephemeral is not null && !claim.Metadata.OwnerReferences.Any(owner => owner.Uid == pod.Uid.Value))
        {
            throw new VolumeException($"persistentvolumeclaim \"{name}\" was not created for this pod");
        }
        if (folders.ReadLink(path) is null && LocalStorage.LackOfData(claim) is { } lack) throw new VolumeException(lack);
        if (claim.Status.Phase != PersistentVolumeClaimPhase.Bound)
        {
            throw new VolumeException($"persistentvolumeclaim \"{name}\" is not bound yet");
        }
        name = claim.Spec.VolumeName;
        PersistentVolume found = VolumeException.Demand(
            folders.Keep(path, "volume", name, await link.GetPersistentVolumeAsync(name, cancellation)), $"persistentvolume \"{name}\"");
        return found.Spec.ClaimRef?.Uid == claim.Metadata.Uid
            ? (claim, found)
            : throw new VolumeException($"persistentvolume \"{name}\" is bound to another claim");
    }

    /// <summary>Returns the folder that containers get.</summary>
    private async Task<string> MountAsync(
        DesiredPod pod, Volume volume, PersistentVolume persistent, string place, bool isFirst, CancellationToken cancellation)
    {
        PersistentVolumeSpec spec = persistent.Spec;
        if (spec.Nfs is { } export)
        {
            await new NfsVolumes(programs).MountAsync(export, spec.MountOptions, IsReadOnly(volume), place, cancellation);
            return place;
        }
        string folder = FolderOf(persistent, PodClaims.NameOf(pod.Name, volume)!, isFirst);
        // As in Kubernetes, the owners of a hostPath and of a read-only claim stay as they are.
        if (isFirst && !IsReadOnly(volume) && spec.HostPath is null)
        {
            await VolumeGroups.GiveAsync(folder, pod.Pod.Spec.SecurityContext, cancellation);
        }
        string[] options = [.. spec.MountOptions.Where(FolderOptions.Contains)];
        if (isFirst && options.Length == 0) return folder;
        if (!VolumePrograms.IsMounted(place)) await programs.BindAsync(folder, place, options, cancellation);
        return place;
    }

    private string FolderOf(PersistentVolume volume, string claim, bool isFirst)
    {
        PersistentVolumeSpec spec = volume.Spec;
        if (spec.HostPath is { } host)
        {
            // Kubernetes' own tutorials expect that a missing folder is created.
            return Checked(host.Path,
                host.Type is { Length: > 0 } type ? type : isFirst ? HostPathType.DirectoryOrCreate : HostPathType.Directory);
        }
        if (spec.Local is { } local) return Checked(local.Path, HostPathType.Directory);
        if (!LocalStorage.Owns(volume))
        {
            throw new VolumeException($"persistentvolume \"{volume.Name}\" has a type that this drone does not support; "
                + "supported are csi, nfs, local and hostPath");
        }
        string folder = folders.FolderOf(spec.Csi!.VolumeHandle);
        return folders.HasFolder(folder) ? folder : throw ClaimFolders.Missing(folder, claim);
    }

    /// <summary>A block device of the machine, for a volume of mode Block.</summary>
    private static string Device(PersistentVolume volume) => Checked(volume.Spec.Local?.Path ?? volume.Spec.HostPath?.Path
        ?? throw new VolumeException(
            $"persistentvolume \"{volume.Name}\" is no block device; volumes of mode Block are of the types csi, local and hostPath"),
        HostPathType.BlockDevice);

    private static string Checked(string path, string type) =>
        HostPaths.Prepare(new HostPathVolumeSource { Path = path, Type = type }) is { Result: not OrderResult.Done } refused
            ? throw new VolumeException(refused.Message)
            : path;
}
