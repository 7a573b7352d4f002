namespace Hive.Objects;

/// <summary>
/// The pods of a Deployment with this annotation in its template run again only after a failure. When
/// all have completed, the Deployment scales itself to 0. So they stay ended after a drain or a reboot.
/// </summary>
public static class RestartOnFailure
{
    /// <summary>A template of a Deployment cannot have this policy in its spec.</summary>
    public const string Annotation = "hive.io/restart-policy";

    public static bool AppliesTo(ObjectMeta podOrTemplate) => podOrTemplate.Annotations.Get(Annotation) == RestartPolicy.OnFailure;

    /// <summary>True if the pod has ended with 0 by itself. A server that is deleted usually ends with 0 too.</summary>
    public static bool HasCompleted(Pod pod) =>
        AppliesTo(pod.Metadata) && pod.Status.Phase == PodPhase.Succeeded && pod.Metadata.DeletionTimestamp is null;
}
