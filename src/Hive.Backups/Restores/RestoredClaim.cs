using Hive.Objects;
using Hive.Operations;

namespace Hive.Backups.Restores;

/// <summary>
/// The form in which a saved claim comes back when the disks of its nodes are gone. Its pods wait unless it is known to have
/// had no data there. Pure.
/// </summary>
/// <param name="Claim">The claim to create.</param>
/// <param name="Entry">Its entry in the restore's account, unless the load fails.</param>
/// <param name="Volume">Its volume, if that comes back too. A volume of the class <c>local</c> never does.</param>
/// <param name="Copy">What is loaded into it.</param>
internal sealed record RestoredClaim(
    PersistentVolumeClaim Claim, ClaimEntry Entry, PersistentVolume? Volume = null, VolumeCopy? Copy = null)
{
    /// <summary>The value of <see cref="LocalStorage.AwaitingData"/> on the claims for which a restore has found no fitting copy.</summary>
    public const string NoCopy = "no backup has it";

    private const string OriginPrefix = "backup ";

    /// <summary>The value of <see cref="LocalStorage.AwaitingData"/> on the claims that wait for a backup.</summary>
    public static string OriginOf(string backupId) => OriginPrefix + backupId;

    /// <summary>The id of the backup for which a claim waits. Null if it waits for none.</summary>
    public static string? BackupOf(PersistentVolumeClaim claim) =>
        claim.Metadata.Annotations.Get(LocalStorage.AwaitingData) is { } origin && origin.StartsWith(OriginPrefix, StringComparison.Ordinal)
            ? origin[OriginPrefix.Length..]
            : null;

    public static RestoredClaim Of(ClaimFacts saved, BackupManifest manifest, string backupId)
    {
        PersistentVolumeClaim claim = saved.Claim;
        if (saved is { IsHeldByPod: true, IsScratch: false }) return Undeleted(saved, manifest, backupId);
        if (saved.Volume is { } foreign && !LocalStorage.Owns(foreign)) return WithVolume(saved, foreign);
        ClaimEntry? then = manifest.Claims?.FirstOrDefault(entry => entry.Namespace == claim.Namespace && entry.Claim == claim.Name);
        if (manifest.Find(claim.Namespace, claim.Name) is { } copy)
        {
            // A backup of an earlier release has no account.
            bool isEarlier = then is null ? copy.Time < manifest.Time.Wall : then.Outcome == ClaimOutcome.LeftOut;
            return WithCopy(saved, copy, isEarlier, backupId);
        }
        if (saved.Volume is null && !saved.IsLost)
        {
            return new(claim, ClaimEntry.LeftOut(claim, saved.Awaited is null ? "it had no volume yet" : "it still waits for its data"));
        }
        if (saved.IsScratch) return new(Unbound(saved, null), ClaimEntry.LeftOut(claim, "it belongs to an ephemeral volume"));
        if (then?.Outcome == ClaimOutcome.Empty) return new(Unbound(saved, null), ClaimEntry.Empty(claim));
        string origin = saved.Awaited is { } awaited && !WasFilled(saved) ? awaited : NoCopy;
        string reason = then?.Reason ?? BackupChoice.ByObjects(saved)?.Entry.Reason ?? "the backup has no copy of it";
        return new(Unbound(saved, origin), ClaimEntry.Failed(claim, reason));
    }

    /// <summary>The claim before it had a volume, so that any node can take its data.</summary>
    /// <param name="origin">Where its data will come from. Null if it had none.</param>
    public static PersistentVolumeClaim Unbound(ClaimFacts saved, string? origin)
    {
        PersistentVolumeClaim claim = saved.Claim;
        StringMap notes = claim.Metadata.Annotations.Without(VolumeAnnotations.BindCompleted).Without(VolumeAnnotations.BoundByController)
            .Without(VolumeAnnotations.SelectedNode);
        PersistentVolumeClaimSpec spec = claim.Spec with { VolumeName = "", Selector = null };
        // A claim that has named its volume may have a class that makes no such volume.
        if (saved.LocalVolume?.Spec.StorageClassName is { Length: > 0 } className) spec = spec with { StorageClassName = className };
        return claim with
        {
            Metadata = claim.Metadata with { Annotations = origin is null ? notes : notes.With(LocalStorage.AwaitingData, origin) },
            // A clone gets its own data back, and not those of its original.
            Spec = origin is null ? spec : spec with { DataSource = null, DataSourceRef = null },
            Status = new PersistentVolumeClaimStatus { Phase = PersistentVolumeClaimPhase.Pending },
        };
    }

    /// <summary>The entry of a claim that has got this copy.</summary>
    public static ClaimEntry Loaded(PersistentVolumeClaim claim, VolumeCopy copy) =>
        copy.IsEmpty ? ClaimEntry.Empty(claim) : ClaimEntry.Copied(claim, copy.Bytes);

    /// <summary>The entry of a claim in a restore of the queens alone.</summary>
    public static ClaimEntry Kept(ClaimFacts saved) => ClaimEntry.LeftOut(saved.Claim, saved.Volume switch
    {
        null => "it had no volume; check whether `hive volume list` shows a later one as LeftBehind",
        var own when LocalStorage.Owns(own) => $"it keeps its folder on {LocalStorage.NodeOf(own) ?? "its node"}, unless that was moved",
        var foreign => $"its data stays {BackupChoice.PlaceOf(foreign)}",
    });

    /// <summary>The claim would go at once without its former pod, and a StatefulSet would make an empty one.</summary>
    private static RestoredClaim Undeleted(ClaimFacts saved, BackupManifest manifest, string backupId)
    {
        const string Remark = "it was being deleted while a pod used it, and stays now";
        ObjectMeta lasting =
            saved.Claim.Metadata with { DeletionTimestamp = null, DeletionGracePeriodSeconds = null, OwnerReferences = [] };
        RestoredClaim restored =
            Of(saved with { Claim = saved.Claim with { Metadata = lasting }, IsHeldByPod = false }, manifest, backupId);
        string reason = restored.Entry.Reason.Length > 0 ? $"{restored.Entry.Reason}; {Remark}" : Remark;
        return restored with { Entry = restored.Entry with { Reason = reason } };
    }

    private static RestoredClaim WithCopy(ClaimFacts saved, VolumeCopy copy, bool isEarlier, string backupId)
    {
        PersistentVolumeClaim claim = saved.Claim;
        if (copy.HadDataIn is { } former)
        {
            return new(Unbound(saved, NoCopy), ClaimEntry.Failed(claim, "its volume had become empty; "
                + $"{ShellCommand.Cite($"hive backup restore claim {claim.Name} -n {claim.Namespace} --backup {former}")} "
                + "loads its last data"));
        }
        string remark = isEarlier ? $"the backup has only an earlier copy, of {BackupTime.Text(copy.Time)}" : "";
        if (!isEarlier || CanStandIn(saved, copy))
        {
            return new(Unbound(saved, OriginOf(backupId)), Loaded(claim, copy) with { Reason = remark }, Copy: copy);
        }
        return new(Unbound(saved, NoCopy), ClaimEntry.Failed(claim,
            $"{remark}; "
            + $"{ShellCommand.Cite($"hive backup restore claim {claim.Name} -n {claim.Namespace} --backup {backupId}")} loads that"));
    }

    /// <summary>False if an earlier copy is empty, may be that of a former claim, or is not what the claim was waiting for.</summary>
    private static bool CanStandIn(ClaimFacts saved, VolumeCopy copy)
    {
        if (saved.Awaited is { } awaited) return awaited.StartsWith(OriginPrefix, StringComparison.Ordinal) && !WasFilled(saved);
        bool isOlderThanClaim = copy.Time < saved.Claim.Metadata.CreationTimestamp?.ToDateTimeOffset().UtcDateTime;
        return !copy.IsEmpty && !isOlderThanClaim;
    }

    private static bool WasFilled(ClaimFacts saved) => saved.Volume is { } volume && LocalStorage.HasData(volume);

    /// <summary>A path of a node may be empty on the machine that runs the pod now.</summary>
    private static RestoredClaim WithVolume(ClaimFacts saved, PersistentVolume volume)
    {
        (PersistentVolumeClaim claim, string place) = (saved.Claim, BackupChoice.PlaceOf(volume));
        // A deleted volume stays for as long as its claim does.
        volume = volume with { Metadata = volume.Metadata with { DeletionTimestamp = null, DeletionGracePeriodSeconds = null } };
        if (volume.Spec is { HostPath: null, Local: null } || saved.IsScratch)
        {
            return new(claim, ClaimEntry.LeftOut(claim, $"its data stays {place}"), volume);
        }
        StringMap notes = claim.Metadata.Annotations.With(LocalStorage.AwaitingData, $"it was {place}");
        return new(claim with { Metadata = claim.Metadata with { Annotations = notes } },
            ClaimEntry.Failed(claim, $"its data was {place}; check that its node has it there"), volume);
    }
}
