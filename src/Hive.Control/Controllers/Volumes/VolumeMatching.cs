using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Decides which persistent volume can be used for a claim.</summary>
public static class VolumeMatching
{
    /// <summary>
    /// True if the volume's reference means this claim. A reference without a UID was written by a
    /// user, and means any claim with that name.
    /// </summary>
    public static bool IsFor(PersistentVolume volume, Stored<PersistentVolumeClaim> claim) => ClaimReference.Names(volume, claim.Value);

    /// <summary>The volume that a user, a scheduler or a provisioner has reserved for the claim. Its class does not matter.</summary>
    public static Stored<PersistentVolume>? Reserved(IView view, Stored<PersistentVolumeClaim> claim) =>
        BySize(view.All<PersistentVolume>()
            .Where(volume => IsFor(volume.Value, claim) && Mismatch(volume, claim.Value, anyClass: true) is null)).FirstOrDefault();

    /// <summary>The free volumes that suit the claim, the smallest first.</summary>
    public static IEnumerable<Stored<PersistentVolume>> Free(IView view, PersistentVolumeClaim claim) =>
        BySize(view.All<PersistentVolume>().Where(volume => volume.Value.Spec.ClaimRef is null && Mismatch(volume, claim) is null
            && (claim.Spec.Selector is null || Selector.Of(claim.Spec.Selector).Matches(volume.Metadata.Labels))));

    /// <summary>Why the volume does not suit the claim. Null if it does.</summary>
    public static string? Mismatch(Stored<PersistentVolume> volume, PersistentVolumeClaim claim, bool anyClass = false)
    {
        var (offer, wish) = (volume.Value.Spec, claim.Spec);
        if (volume.IsTerminating) return $"the volume is marked for deletion \"{volume.Key.Name}\"";
        if (SizeOf(offer.Capacity) < SizeOf(wish.Resources.Requests)) return "requested PV is too small";
        if (!anyClass && StorageClasses.Of(volume.Value) != (StorageClasses.Of(claim) ?? "")) return "storageClassName does not match";
        // Hive's own volumes have no attributes, and a restored claim must find its volume all the same.
        if ((offer.VolumeAttributesClassName ?? "") != (wish.VolumeAttributesClassName ?? "") && !LocalStorage.Owns(volume.Value))
        {
            return "volumeAttributesClassName does not match";
        }
        if (IsBlock(offer.VolumeMode) != IsBlock(wish.VolumeMode)) return "incompatible volumeMode";
        return wish.AccessModes.All(offer.AccessModes.Contains) ? null : "incompatible accessMode";
    }

    public static bool IsReachable(PersistentVolume volume, Node node) => NodeSelection.Matches(node, volume.Spec.NodeAffinity?.Required);

    public static bool IsBlock(string? mode) => mode == PersistentVolumeMode.Block;

    public static long SizeOf(OrdinalMap<Quantity> amounts) => amounts.TryGetValue(ResourceName.Storage, out var size) ? size.Value : 0;

    private static IEnumerable<Stored<PersistentVolume>> BySize(IEnumerable<Stored<PersistentVolume>> volumes) =>
        volumes.OrderBy(volume => SizeOf(volume.Value.Spec.Capacity)).ThenBy(volume => volume.Key);
}
