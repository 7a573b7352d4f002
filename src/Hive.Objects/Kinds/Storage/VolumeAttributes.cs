namespace Hive.Objects;

/// <summary>Finds the uses of classes of volume attributes.</summary>
public static class VolumeAttributes
{
    /// <summary>The classes that a claim asks for, has, or is being changed to.</summary>
    public static IEnumerable<string> ClassesOf(PersistentVolumeClaim claim)
    {
        if (claim.Spec.VolumeAttributesClassName is { Length: > 0 } wanted) yield return wanted;
        if (claim.Status.CurrentVolumeAttributesClassName is { Length: > 0 } current) yield return current;
        if (claim.Status.ModifyVolumeStatus?.TargetVolumeAttributesClassName is { Length: > 0 } target) yield return target;
    }
}
