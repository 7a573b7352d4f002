using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>Writes the result for a waiting pod: its binding, or the reason why there is none.</summary>
internal static class PlacementWriting
{
    /// <summary>
    /// Binds a pod. The binding takes effect only if the pod has not changed, the node still
    /// exists, and the node's epoch is the same.
    /// </summary>
    public static void Bind(PlanBuilder plan, IView view, Stored<Pod> pod, NodeColumns.Row row)
    {
        var conditions = PodConditions.With(pod.Value, new PodCondition
        {
            Type = PodConditionType.PodScheduled,
            Status = ConditionStatus.True,
            LastTransitionTime = plan.Time,
        });
        var bound = TopologyLabels.WithLabelsOf(row.Node.Value, pod.Value) with
        {
            Spec = pod.Value.Spec with { NodeName = row.Name },
            Status = pod.Value.Status with { Conditions = conditions, NominatedNodeName = "" },
        };
        plan.Change(pod, PodFencing.Decide(bound, new ViewReader(view, []), namesNode: false));
        plan.PinIncarnation(row.Node);
        plan.PinHidden(HiddenKeys.NodeEpoch(row.Name), row.Epoch);
        plan.Tell(pod, EventWriting.Normal, "Scheduled", $"Successfully assigned {pod.Key.Namespace}/{pod.Key.Name} to {row.Name}");
    }

    /// <summary>Writes nothing if the pod already has this condition.</summary>
    /// <param name="nominated">Node on which resources are reserved for the pod. Empty for none.</param>
    public static void Refuse(PlanBuilder plan, Stored<Pod> pod, string message, string nominated = "")
    {
        if (Report(plan, pod, "Unschedulable", message, nominated)) plan.Tell(pod, EventWriting.Warning, "FailedScheduling", message);
    }

    /// <summary>Reserves resources on the node, while provisioners make volumes for it.</summary>
    public static void AwaitVolumes(PlanBuilder plan, Stored<Pod> pod, IEnumerable<string> claims, string node) =>
        Report(plan, pod, "WaitingForVolumes", $"waiting for the volumes of these claims to be created: {string.Join(", ", claims)}", node);

    public static void ReportGates(PlanBuilder plan, Stored<Pod> pod) =>
        Report(plan, pod, "SchedulingGated", "Scheduling is blocked due to non-empty scheduling gates", "");

    private static bool Report(PlanBuilder plan, Stored<Pod> pod, string reason, string message, string nominated)
    {
        var old = PodRules.Condition(pod.Value, PodConditionType.PodScheduled);
        bool same = old is { Status: ConditionStatus.False } && old.Reason == reason && FilterSummary.SameReasons(old.Message, message);
        if (same && pod.Value.Status.NominatedNodeName == nominated) return false;
        var conditions = PodConditions.With(pod.Value, new PodCondition
        {
            Type = PodConditionType.PodScheduled,
            Status = ConditionStatus.False,
            ObservedGeneration = pod.Metadata.Generation,
            Reason = reason,
            Message = message,
            LastTransitionTime = old is { Status: ConditionStatus.False } ? old.LastTransitionTime : plan.Time,
        });
        return plan.Replace(pod, pod.Value with
        {
            Status = pod.Value.Status with { Conditions = conditions, NominatedNodeName = nominated },
        });
    }
}
