using Hive.Objects;

namespace Hive.Control;

/// <summary>Common definitions about pods, so that all controllers use the same ones.</summary>
public static class PodRules
{
    /// <summary>True if the pod's phase is final.</summary>
    public static bool IsFinished(Pod pod) => pod.Status.Phase is PodPhase.Succeeded or PodPhase.Failed;

    /// <summary>True if the pod counts as a replica: it has not ended and is not being deleted.</summary>
    public static bool CountsTowardsReplicas(Pod pod) => !IsFinished(pod) && pod.Metadata.DeletionTimestamp is null;

    /// <summary>
    /// True if the pod uses resources of its node: it is bound and was not reported as stopped.
    /// Requesting its deletion frees nothing.
    /// </summary>
    public static bool HoldsResources(Pod pod) => pod.Spec.NodeName.Length > 0 && !IsFinished(pod);

    public static PodCondition? Condition(Pod pod, string type)
    {
        foreach (var condition in pod.Status.Conditions)
        {
            if (string.Equals(condition.Type, type, StringComparison.Ordinal)) return condition;
        }
        return null;
    }

    public static bool IsReady(Pod pod) => Condition(pod, PodConditionType.Ready)?.Status == ConditionStatus.True;

    /// <summary>
    /// True if the pod has been ready for <paramref name="minReadySeconds"/>. If only time is
    /// missing, the key is reconciled again.
    /// </summary>
    public static bool IsAvailable(Stored<Pod> pod, int minReadySeconds, PlanBuilder plan) =>
        Condition(pod.Value, PodConditionType.Ready) is { Status: ConditionStatus.True } ready
        && plan.Timers.HasWaited(pod, ready.LastTransitionTime ?? default, minReadySeconds);
}
