using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Marks the volumes that Hive makes for the <c>ephemeral</c> volumes of pods. Their folders are not kept
/// after the deletion. The mark is needed because the claim and the pod are gone by then.
/// </summary>
internal static class ScratchVolumes
{
    /// <summary>The value is the claim's UID, so the mark does not hold for a later claim of the volume.</summary>
    private const string Annotation = "hive.io/ephemeral-claim";

    /// <summary>Returns the annotations of a new volume for a claim.</summary>
    public static StringMap Mark(StringMap annotations, PersistentVolumeClaim claim) =>
        IsEphemeral(claim) ? annotations.With(Annotation, claim.Metadata.Uid) : annotations;

    public static bool IsMarked(PersistentVolume volume) =>
        volume.Metadata.Annotations.Get(Annotation) is { } claim && claim == volume.Spec.ClaimRef?.Uid;

    /// <summary>Returns the volume without its mark if a user has taken the claim from its pod. Otherwise returns null.</summary>
    public static PersistentVolume? TryUnmark(PersistentVolume volume, PersistentVolumeClaim claim)
    {
        if (!IsMarked(volume) || IsEphemeral(claim)) return null;
        return volume with { Metadata = volume.Metadata with { Annotations = volume.Metadata.Annotations.Without(Annotation) } };
    }

    private static bool IsEphemeral(PersistentVolumeClaim claim) =>
        OwnerFacts.ControllerOf(claim) is { Kind: "Pod" } pod && claim.Name.StartsWith(pod.Name + "-", StringComparison.Ordinal);
}
