using Hive.Objects;

namespace Hive.Control;

/// <summary>Sets one condition of a pod without changing the order of the others.</summary>
public static class PodConditions
{
    public static IReadOnlyList<PodCondition> With(Pod pod, PodCondition condition)
    {
        var conditions = pod.Status.Conditions.ToList();
        int at = conditions.FindIndex(old => old.Type == condition.Type);
        if (at < 0) conditions.Add(condition);
        else conditions[at] = condition;
        return conditions;
    }

    /// <summary>The pod without its readiness, because its drone cannot confirm it any more.</summary>
    public static Pod NotReady(Pod pod, Time now) => !PodStatuses.IsReady(pod) ? pod : Set(pod, new PodCondition
    {
        Type = PodConditionType.Ready,
        Status = ConditionStatus.False,
        Reason = "NodeNotReady",
        Message = "The drone of the pod's node is silent.",
        LastTransitionTime = now,
    });

    /// <summary>The pod with the reason why the control plane ends it.</summary>
    public static Pod Disrupted(Pod pod, string reason, string message, Time now) => Set(pod, new PodCondition
    {
        Type = PodConditionType.DisruptionTarget,
        Status = ConditionStatus.True,
        ObservedGeneration = pod.Metadata.Generation,
        Reason = reason,
        Message = message,
        LastTransitionTime = now,
    });

    private static Pod Set(Pod pod, PodCondition condition) => pod with { Status = pod.Status with { Conditions = With(pod, condition) } };
}
