namespace Hive.Objects;

/// <summary>
/// A volume's <c>claimRef</c> decides whose volume it is. A claim's <c>volumeName</c> does not,
/// because any user can write it.
/// </summary>
public static class ClaimReference
{
    /// <summary>True if the volume names this claim. A reference without a UID is a reservation for any claim of that name.</summary>
    public static bool Names(PersistentVolume volume, PersistentVolumeClaim claim) =>
        volume.Spec.ClaimRef is { } held && held.Namespace == claim.Namespace && held.Name == claim.Name
        && (held.Uid.Length == 0 || held.Uid == claim.Metadata.Uid);
}
