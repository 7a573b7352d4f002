namespace Hive.Objects;

/// <summary>
/// The steps of <c>hive volume move</c>, as annotations of the PersistentVolume. So the command can go
/// on after an interruption, and users of a namespace cannot begin a move.
/// </summary>
public static class VolumeMove
{
    /// <summary>The node that gets the volume. No pod starts with the volume meanwhile.</summary>
    public const string To = "hive.io/moving-to";

    /// <summary>The node whose copy is verified. The binder then gives the volume to it.</summary>
    public const string Verified = "hive.io/verified-on";

    /// <summary>The former node, until its folder is removed.</summary>
    public const string From = "hive.io/moved-from";

    /// <summary>Deleted pods that no controller creates again, as NAME@REVISION with commas between them.</summary>
    public const string StoppedPods = "hive.io/stopped-pods";

    public static string? TargetOf(PersistentVolume volume) => LocalStorage.Owns(volume) ? volume.Metadata.Annotations.Get(To) : null;

    /// <summary>Why no pod can start with the volume now. Null if it does not move.</summary>
    public static string? Obstacle(PersistentVolume volume) => TargetOf(volume) is { } node && volume.Spec.ClaimRef is { } claim
        ? $"persistentvolumeclaim \"{claim.Name}\" is being moved; if that was interrupted, "
            + $"repeat {ShellCommand.Cite($"hive volume move {claim.Name} -n {claim.Namespace} --to {node}")}"
        : null;

    /// <summary>The volume on its new node, if its copy is verified. Otherwise the volume as it is.</summary>
    public static PersistentVolume Completed(PersistentVolume volume)
    {
        StringMap notes = volume.Metadata.Annotations;
        if (TargetOf(volume) is not { } node || notes.Get(Verified) != node || LocalStorage.NodeOf(volume) is not { } former) return volume;
        notes = notes.Without(To).Without(Verified);
        // After a restore, the former folder is newer than the copy, and must not be removed.
        bool keepsFormer = former == node || VolumeRecovery.Of(volume)?.To == node;
        return volume with
        {
            Metadata = volume.Metadata with { Annotations = keepsFormer ? notes : notes.With(From, former) },
            Spec = volume.Spec with { NodeAffinity = LocalStorage.AffinityTo(node) },
        };
    }
}
