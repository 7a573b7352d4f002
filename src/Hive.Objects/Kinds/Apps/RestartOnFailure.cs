namespace Hive.Objects;

/// <summary>
/// The pods of a Deployment with this annotation in its template run again only after a failure. When
/// all have completed, the Deployment scales itself to 0. So they stay ended after a drain or a reboot.
/// </summary>
public static class RestartOnFailure
{
    /// <summary>A template of a Deployment cannot have this policy in its spec.</summary>
    public const string Annotation = "hive.io/restart-policy";

    /// <summary>Marks a completed pod after its Deployment was scaled to 0.</summary>
    public const string EarlierRunAnnotation = "hive.io/earlier-run";

    /// <summary>True for a completed pod that no other one may replace yet.</summary>
    public static bool HoldsReplica(Pod pod) => HasCompleted(pod) && !pod.Metadata.Annotations.ContainsKey(EarlierRunAnnotation);

    public static bool AppliesTo(ObjectMeta podOrTemplate) => podOrTemplate.Annotations.Get(Annotation) == RestartPolicy.OnFailure;

    /// <summary>True for a program with ports or a health check. Others wait for it to serve, so its end is no success.</summary>
    public static bool IsServer(PodSpec pod) => pod.Containers.Any(one => one.Ports.Count > 0 || one.ReadinessProbe is not null);

    /// <summary>True for pods whose end with 0 counts as done.</summary>
    public static bool IsStep(PodTemplateSpec template) => AppliesTo(template.Metadata) && !IsServer(template.Spec);

    /// <summary>True if the pod has ended with 0 by itself. A server that is deleted usually ends with 0 too.</summary>
    public static bool HasCompleted(Pod pod) =>
        AppliesTo(pod.Metadata) && pod.Status.Phase == PodPhase.Succeeded && pod.Metadata.DeletionTimestamp is null;
}
