using Hive.Objects;

namespace Hive.Control;

/// <summary>Common definitions about pods, so that all controllers use the same ones.</summary>
public static class PodRules
{
    /// <summary>
    /// True if the pod uses resources of its node: it is bound and was not reported as stopped.
    /// Requesting its deletion frees nothing.
    /// </summary>
    public static bool HoldsResources(Pod pod) => pod.Spec.NodeName.Length > 0 && !PodStatuses.HasEnded(pod);

    public static PodCondition? Condition(Pod pod, string type)
    {
        foreach (var condition in pod.Status.Conditions)
        {
            if (string.Equals(condition.Type, type, StringComparison.Ordinal)) return condition;
        }
        return null;
    }

    /// <summary>
    /// True if the pod has been ready for <paramref name="minReadySeconds"/>. If only time is
    /// missing, the key is reconciled again.
    /// </summary>
    public static bool IsAvailable(Stored<Pod> pod, int minReadySeconds, PlanBuilder plan) =>
        PodStatuses.IsReady(pod.Value)
        && plan.Timers.HasWaited(pod, Condition(pod.Value, PodConditionType.Ready)!.LastTransitionTime ?? default, minReadySeconds);
}
