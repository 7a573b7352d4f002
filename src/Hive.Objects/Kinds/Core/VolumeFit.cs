namespace Hive.Objects;

/// <summary>The rules by which the binder compares a volume with a claim. The diagnoses ask them too.</summary>
public static class VolumeFit
{
    /// <summary>Why the volume does not suit the claim. Null if it does.</summary>
    public static string? Mismatch(PersistentVolume volume, PersistentVolumeClaim claim, bool anyClass = false)
    {
        var (offer, wish) = (volume.Spec, claim.Spec);
        if (volume.Metadata.DeletionTimestamp is not null) return $"the volume is marked for deletion \"{volume.Name}\"";
        if (SizeOf(offer.Capacity) < SizeOf(wish.Resources.Requests)) return "requested PV is too small";
        if (!anyClass && StorageClasses.Of(volume) != (StorageClasses.Of(claim) ?? "")) return "storageClassName does not match";
        // Hive's own volumes have no attributes, and a restored claim must find its volume all the same.
        if ((offer.VolumeAttributesClassName ?? "") != (wish.VolumeAttributesClassName ?? "") && !LocalStorage.Owns(volume))
        {
            return "volumeAttributesClassName does not match";
        }
        if (IsBlock(offer.VolumeMode) != IsBlock(wish.VolumeMode)) return "incompatible volumeMode";
        return wish.AccessModes.All(offer.AccessModes.Contains) ? null : "incompatible accessMode";
    }

    public static bool IsBlock(string? mode) => mode == PersistentVolumeMode.Block;

    public static long SizeOf(OrdinalMap<Quantity> amounts) => amounts.TryGetValue(ResourceName.Storage, out var size) ? size.Value : 0;
}
