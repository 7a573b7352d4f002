using Hive.Objects;

namespace Hive.Transfer.Volumes;

/// <summary>The volume that a deleted claim had, or why the claim cannot get it back. Pure.</summary>
/// <param name="Deleted">Its record, if its PersistentVolume is deleted.</param>
internal sealed record FormerVolume(PersistentVolume? Volume, DeletedVolume? Deleted = null, string? Lack = null)
{
    /// <param name="volume">The existing volume that the claim names.</param>
    public static FormerVolume Of(PersistentVolumeClaim former, PersistentVolume volume)
    {
        if (!LocalStorage.Owns(volume) && volume.Spec.PersistentVolumeReclaimPolicy != "Retain")
        {
            return Lacks($"its former volume, {volume.Name}, is being deleted, because its reclaim policy is not Retain");
        }
        // A reservation would skip the binder's checks of class and size, for a name that any user can write.
        if (volume.Spec.ClaimRef is null && former.Status.Phase != PersistentVolumeClaimPhase.Bound) return new(Volume: null);
        if (volume.Spec.ClaimRef is not { } held || BelongsTo(volume, former)) return new(volume);
        return Lacks(held.Namespace == former.Namespace && held.Name == former.Name
            ? $"the volume {volume.Name} belongs to another claim of that name"
            : $"its former volume belongs to the claim {held.Name} in {held.Namespace} now");
    }

    public static FormerVolume Of(PersistentVolumeClaim former, IEnumerable<DeletedVolume> records)
    {
        string name = former.Spec.VolumeName, lack = $"its former volume, {name}, is not kept";
        foreach (DeletedVolume deleted in records.Where(deleted => !deleted.IsExpired))
        {
            if (deleted.ReadVolume() is not { } kept || kept.Name != name) continue;
            if (BelongsTo(kept, former)) return new(kept, deleted);
            lack = $"the deleted volume {name} belongs to another claim; "
                + "`hive volume list` shows which, and `hive volume restore` brings it back";
        }
        return Lacks(lack);
    }

    private static FormerVolume Lacks(string why) => new(null, null, why);

    /// <summary>
    /// Each undelete gives a claim a new UID. So a volume also belongs to an earlier claim of the same
    /// name that was bound to it. Only the controller writes that phase.
    /// </summary>
    private static bool BelongsTo(PersistentVolume volume, PersistentVolumeClaim former)
    {
        bool hasName = volume.Spec.ClaimRef is { } held && held.Namespace == former.Namespace && held.Name == former.Name;
        return ClaimReference.Names(volume, former) || (hasName && former.Status.Phase == PersistentVolumeClaimPhase.Bound);
    }

    /// <summary>The volume, reserved for the next claim of this name.</summary>
    public static PersistentVolume Reserved(PersistentVolume volume, PersistentVolumeClaim claim) => volume with
    {
        Spec = volume.Spec with
        {
            ClaimRef = new() { ApiVersion = "v1", Kind = "PersistentVolumeClaim", Namespace = claim.Namespace, Name = claim.Name },
        },
    };
}
