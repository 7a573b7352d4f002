namespace Hive.Objects;

/// <summary>
/// A rolling update runs the old and the new pod together. <c>ReadWriteOnce</c> lets both write the
/// volume if they are on one node, which destroys a database.
/// </summary>
public static class RolloutOverlap
{
    public const string Rule = "rollout-overlap";

    public const string Remedy = "Set `strategy: {type: Recreate}`. If the program is made for two writers, "
        + $"add the annotation `{AcceptAnnotation}: {Rule}`.";

    private const string AcceptAnnotation = "hive.io/accept";

    /// <summary>The claims that get a second writer only during a rollout. Several replicas share their claims on purpose.</summary>
    public static IEnumerable<string> ClaimsOf(Deployment deployment)
    {
        DeploymentSpec spec = deployment.Spec;
        bool overlaps = spec.Strategy.Type != DeploymentStrategyType.Recreate && (spec.Replicas ?? 1) == 1;
        if (!overlaps || spec.Template.Spec.Volumes.Count == 0 || IsAccepted(deployment)) return [];
        PodSpec pod = spec.Template.Spec;
        HashSet<string> written = [.. pod.Containers.Concat(pod.InitContainers).SelectMany(WrittenVolumes)];
        return pod.Volumes
            .Where(volume => volume.PersistentVolumeClaim is { ReadOnly: false } && written.Contains(volume.Name))
            .Select(volume => volume.PersistentVolumeClaim!.ClaimName);
    }

    public static bool IsForOneNode(PersistentVolumeClaim claim) =>
        claim.Spec.AccessModes.Contains("ReadWriteOnce") && !claim.Spec.AccessModes.Contains("ReadWriteMany");

    public static string Describe(string claim) =>
        $"in a rollout or restart, the old and the new pod can both write the claim {claim}, which destroys a database";

    private static IEnumerable<string> WrittenVolumes(Container container) => container.VolumeMounts
        .Where(mount => !mount.ReadOnly)
        .Select(mount => mount.Name)
        .Concat(container.VolumeDevices.Select(device => device.Name));

    private static bool IsAccepted(Deployment deployment)
    {
        string accepted = deployment.Metadata.Annotations.Get(AcceptAnnotation) ?? "";
        return accepted.Split(',', StringSplitOptions.TrimEntries).Contains(Rule);
    }
}
