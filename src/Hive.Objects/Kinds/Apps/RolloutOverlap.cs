namespace Hive.Objects;

/// <summary>What a rollout means for one claim of a Deployment.</summary>
public enum OverlapVerdict
{
    /// <summary>The access mode or the strategy takes care of it.</summary>
    Harmless,

    /// <summary>Hive ends the old pod before it creates the next one.</summary>
    Guarded,

    /// <summary>The old and the new pod can both write the claim.</summary>
    TwoWriters,
}

/// <summary>
/// A rolling update runs the old and the new pod together. <c>ReadWriteOnce</c> lets both write the
/// volume if they are on one node, which destroys a database.
/// </summary>
public static class RolloutOverlap
{
    public const string Rule = "rollout-overlap";

    public const string Remedy = "Set `strategy: {type: Recreate}`. If the program is made for two writers, "
        + $"add the annotation `{AcceptAnnotation}: {Rule}`.";

    /// <summary>The init container that fills an empty volume from its image. It locks the volume, so it is no second writer.</summary>
    public const string FillContainer = "hive-fill";

    private const string AcceptAnnotation = "hive.io/accept";

    /// <summary>The claims that get a second writer only during a rollout. Several replicas share their claims on purpose.</summary>
    public static IEnumerable<string> ClaimsOf(Deployment deployment)
    {
        bool hasOnePod = (deployment.Spec.Replicas ?? 1) == 1;
        return hasOnePod && !IsAccepted(deployment) ? WrittenClaims(deployment.Spec.Template.Spec) : [];
    }

    /// <summary>
    /// Judges one of <see cref="ClaimsOf"/>. A claim that is missing or has no volume yet is guarded too.
    /// No pod can run on it, so ending the old pod first costs nothing.
    /// </summary>
    public static OverlapVerdict Judge(
        Deployment deployment, PersistentVolumeClaim? claim, PersistentVolume? volume, ClusterSettings settings)
    {
        if (claim is not null && !IsForOneNode(claim)) return OverlapVerdict.Harmless;
        if (Fencing.RunsOnce(deployment)) return OverlapVerdict.Guarded;
        DeploymentStrategy strategy = deployment.Spec.Strategy;
        bool hasDefaultSurge = strategy.RollingUpdate?.MaxSurge is not { } surge || surge == "25%";
        bool isOwnVolume = volume is null || LocalStorage.Owns(volume);
        if (hasDefaultSurge && isOwnVolume && settings.Get(SettingTable.SingleWriter)) return OverlapVerdict.Guarded;
        return strategy.Type == DeploymentStrategyType.Recreate ? OverlapVerdict.Harmless : OverlapVerdict.TwoWriters;
    }

    public static IEnumerable<string> WrittenClaims(PodSpec pod)
    {
        if (pod.Volumes.All(volume => volume.PersistentVolumeClaim is null)) return [];
        IEnumerable<Container> initContainers = pod.InitContainers.Where(container => container.Name != FillContainer);
        HashSet<string> written = [.. pod.Containers.Concat(initContainers).SelectMany(WrittenVolumes)];
        return pod.Volumes
            .Where(volume => volume.PersistentVolumeClaim is { ReadOnly: false } && written.Contains(volume.Name))
            .Select(volume => volume.PersistentVolumeClaim!.ClaimName);
    }

    private static bool IsForOneNode(PersistentVolumeClaim claim) =>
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
