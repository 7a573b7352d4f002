using Hive.Control.Controllers;

namespace Hive.Diagnoses;

/// <summary>Explains by the binder's own rules why a claim gets none of the volumes that were made by hand for its class.</summary>
internal static class VolumeObstacles
{
    private const string Release = """{"spec":{"claimRef":null}}""";

    /// <summary>Returns null if the class has a provisioner or no volume, or if a volume is about to be bound.</summary>
    public static Finding? Explain(NamespaceView space, PersistentVolumeClaim claim)
    {
        PersistentVolume[] volumes = Candidates(space, claim);
        if (volumes.Length == 0 || volumes.Any(volume => VolumeMatching.Obstacle(volume, claim) is null)) return null;
        // Another claim's volume has another's data, so only the volume of a claim with this name is offered.
        if (volumes.FirstOrDefault(volume => IsLeftFrom(volume, claim)) is { } released)
        {
            return new Finding("volume-released", $"gets no volume: {released.Name} is Released, and still names the deleted claim",
                $"To use its data again: {ShellCommand.Of($"hive patch pv/{released.Name} -p {Release}")}");
        }
        return new Finding("volume-unsuited", "gets no volume, because none of its class suits it", "Correct the claim, or add a volume.")
        {
            Evidence = [.. volumes.Take(DiagnosisLimits.Names)
                .Select(volume => $"{volume.Name}: {VolumeMatching.Obstacle(volume, claim)}")],
        };
    }

    private static PersistentVolume[] Candidates(NamespaceView space, PersistentVolumeClaim claim)
    {
        ClusterView cluster = space.Cluster;
        if (!cluster.MayList(KindOf<PersistentVolume>.Definition, "")) return [];
        if (claim.Spec.VolumeName.Length > 0) return cluster.Find<PersistentVolume>("", claim.Spec.VolumeName) is { } named ? [named] : [];
        string kind = StorageClasses.Of(claim) ?? "";
        if (cluster.Find<StorageClass>("", kind) is { Provisioner: not "kubernetes.io/no-provisioner" }) return [];
        IEnumerable<PersistentVolume> handMade = space.Budget.Each(cluster.All<PersistentVolume>())
            .Where(volume => !LocalStorage.Owns(volume) && !volume.Metadata.Annotations.ContainsKey("pv.kubernetes.io/provisioned-by"));
        return [.. handMade.Where(volume => StorageClasses.Of(volume) == kind)];
    }

    private static bool IsLeftFrom(PersistentVolume volume, PersistentVolumeClaim claim) =>
        volume is { Status.Phase: "Released", Spec.ClaimRef: { } former }
        && (former.Namespace, former.Name) == (claim.Namespace, claim.Name)
        && VolumeMatching.Obstacle(volume with { Spec = volume.Spec with { ClaimRef = null } }, claim) is null;
}
