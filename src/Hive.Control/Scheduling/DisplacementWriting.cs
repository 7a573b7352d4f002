using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>
/// Writes a preemption as part of one plan. So the victims, their disruption budgets and the
/// waiting pod change together or not at all.
/// </summary>
internal static class DisplacementWriting
{
    private const string Reason = "PreemptionByScheduler";

    /// <summary>The message for a pod that waits until other pods have ended.</summary>
    public static string Waits(string node) => $" preemption: waits for pods of lower priority to end on node {node}.";

    /// <summary>The message for every pod of a group that waits until other pods have ended.</summary>
    public const string WaitsForGroup = " preemption: the group waits for pods of lower priority to end.";

    public static void Write(
        PlanBuilder plan, IView view, IReadOnlyList<(Stored<Pod> Preemptor, Displacement Found)> displacements, DisruptionBudgets budgets)
    {
        foreach (var (preemptor, found) in displacements)
        {
            foreach (var victim in found.Victims) End(plan, view.Find<Pod>(victim.Key)!, preemptor, found.Node.Name);
            plan.PinIncarnation(found.Node.Node);
            plan.PinHidden(HiddenKeys.NodeEpoch(found.Node.Name), found.Node.Epoch);
        }
        foreach (var (budget, pods) in budgets.Charged([.. displacements.SelectMany(one => one.Found.Victims)]))
        {
            var status = budget.Value.Status;
            plan.Replace(budget, budget.Value with
            {
                Status = status with { DisruptionsAllowed = Math.Max(0, status.DisruptionsAllowed - pods) },
            });
        }
    }

    private static void End(PlanBuilder plan, Stored<Pod> victim, Stored<Pod> preemptor, string node)
    {
        var condition = new PodCondition
        {
            Type = PodConditionType.DisruptionTarget,
            Status = ConditionStatus.True,
            ObservedGeneration = victim.Metadata.Generation,
            Reason = Reason,
            Message = $"{preemptor.Value.Spec.SchedulerName}: preempting to accommodate a higher priority pod",
            LastTransitionTime = plan.Time,
        };
        var marked = victim.Value with { Status = victim.Value.Status with { Conditions = PodConditions.With(victim.Value, condition) } };
        plan.Delete(victim, marked);
        // Name the other pod by its UID, because the victim's owner may not be allowed to know its namespace.
        plan.Tell(victim, EventWriting.Normal, "Preempted", $"Preempted by pod {preemptor.Uid} on node {node}");
    }
}
