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
            .Where(volume => IsFor(volume.Value, claim) && Obstacle(volume.Value, claim.Value) is null))
            .FirstOrDefault();

    /// <summary>The free volumes that suit the claim, the smallest first.</summary>
    public static IEnumerable<Stored<PersistentVolume>> Free(IView view, PersistentVolumeClaim claim) =>
        BySize(view.All<PersistentVolume>().Where(volume => volume.Value.Spec.ClaimRef is null && Obstacle(volume.Value, claim) is null));

    /// <summary>Says why the claim cannot get the volume. Returns null if it can.</summary>
    public static string? Obstacle(PersistentVolume volume, PersistentVolumeClaim claim)
    {
        bool isReserved = ClaimReference.Names(volume, claim);
        if (volume.Spec.ClaimRef is not null && !isReserved) return "it belongs to another claim";
        if (isReserved || claim.Spec.VolumeName == volume.Name) return VolumeFit.Mismatch(volume, claim, anyClass: true);
        if (VolumeFit.Mismatch(volume, claim) is { } mismatch) return mismatch;
        bool isSelected = claim.Spec.Selector is null || Selector.Of(claim.Spec.Selector).Matches(volume.Metadata.Labels);
        return isSelected ? null : "its labels do not match the claim's selector";
    }

    public static bool IsReachable(PersistentVolume volume, Node node) => NodeSelection.Matches(node, volume.Spec.NodeAffinity?.Required);

    private static IEnumerable<Stored<PersistentVolume>> BySize(IEnumerable<Stored<PersistentVolume>> volumes) =>
        volumes.OrderBy(volume => VolumeFit.SizeOf(volume.Value.Spec.Capacity)).ThenBy(volume => volume.Key);
}
