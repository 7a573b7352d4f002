using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Deletes pods from nodes with NoExecute taints that the pods do not tolerate, or no longer
/// tolerate. A pod leaves a failed node only if a successor can run elsewhere.
/// </summary>
public sealed class TaintEvictionController : IController
{
    private const string Reason = "DeletionByTaintManager", Message = "Taint manager: deleting due to NoExecute taint";

    public string Name => "taint-eviction-controller";

    public Priority Priority => Priority.Liveness;

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.Pods, static (in change, _, wake) =>
        {
            if (change.After is not null) wake.Add(change.Key);
        }),
        new(Resources.Nodes, static (in change, view, wake) =>
        {
            if (!HasNoExecute(change.Was<Node>()) && !HasNoExecute(change.Is<Node>())) return;
            foreach (var pod in view.PodsOn(change.Key.Name)) wake.Add(pod.Key);
        }),
        new(Resources.Sessions, static (in change, view, wake) =>
        {
            if (!HasNoExecute(view.Find<Node>("", change.Key.Name)?.Value)) return;
            foreach (var pod in view.PodsOn(change.Key.Name)) wake.Add(pod.Key);
        }),
        .. StrandedPods.Reads,
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Pod>(key) is not { IsTerminating: false } pod || !PodRules.HoldsResources(pod.Value)) return Plan.Nothing;
        if (view.Find<Node>("", pod.Value.Spec.NodeName) is not { } node || !HasNoExecute(node.Value)) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        if (node.Value.Spec.Taints.FirstOrDefault(taint => MustLeave(view, plan, pod, node, taint)) is not { } cause)
        {
            return plan.Build();
        }
        plan.Pin(node.Key);
        // A fenced pod is dead by now. Its name is free at once, unless the drone is back and has started it again.
        var session = NodeLivenessController.SessionOf(node.Key.Name);
        bool isDead = cause.Key == NodeTaints.Unreachable && Fencing.IsFenced(pod.Value);
        if (isDead && view.Find(session) is not null) return Plan.Nothing;
        if (isDead) plan.Pin(session);
        plan.Delete(pod, PodConditions.Disrupted(pod.Value, Reason, Message, plan.Time), isDead ? 0 : null);
        plan.Tell(pod, EventWriting.Normal, "TaintManagerEviction", $"Marking for deletion Pod {key.Namespace}/{key.Name}");
        return plan.Build();
    }

    private static bool MustLeave(IView view, PlanBuilder plan, Stored<Pod> stored, Stored<Node> node, Taint taint)
    {
        Pod pod = stored.Value;
        if (taint.Effect != TaintEffect.NoExecute || ToleratedSeconds(view, pod, taint) is not { } seconds) return false;
        if (taint.Key == NodeTaints.Unreachable && Fencing.IsFenced(pod))
        {
            if (!NodeFence.HasKilled(view, plan, node)) return false;
            if (OwnerFacts.ControllerOf(pod) is not null && !StrandedPods.HasOwnToleration(view, pod, taint)) seconds = 0;
        }
        else if (taint.Key == NodeTaints.Unreachable && Fencing.HasIdentity(pod))
        {
            // It may still run, so nothing may take its place.
            return false;
        }
        bool isOver = taint.TimeAdded is { } added
            ? plan.Timers.HasCertainlyPassed(node, added, seconds)
            : plan.Timers.HasCertainlyPassed(node.TaintedSince, seconds);
        if (!isOver) return false;
        // A pod that came after the taint gets its whole time, too.
        Time? arrival = PodRules.Condition(pod, PodConditionType.PodScheduled)?.LastTransitionTime ?? pod.Metadata.CreationTimestamp;
        if (!NodeTaints.IsDraining(taint)) return plan.Timers.HasWaited(stored, arrival ?? default, seconds);
        bool helps = StrandedPods.CanRunElsewhere(view, pod) && !StrandedPods.IsSuccessorRefused(view, pod);
        if (!helps) plan.LookAgain(StrandedPods.AskAgainAfter);
        return helps;
    }

    /// <summary>The shortest time of all matching tolerations. Null means for ever.</summary>
    private static long? ToleratedSeconds(IView view, Pod pod, Taint taint)
    {
        var matching = pod.Spec.Tolerations.Where(toleration => TaintMatch.Tolerates(toleration, taint)).ToArray();
        if (matching.Length > 0) return matching.Min(toleration => toleration.TolerationSeconds);
        // Pods of the first release have no default tolerations.
        return NodeTaints.IsDraining(taint) ? view.Settings.Get(SettingTable.EvictAfter) : 0;
    }

    private static bool HasNoExecute(Node? node)
    {
        if (node is null) return false;
        foreach (var taint in node.Spec.Taints)
        {
            if (taint.Effect == TaintEffect.NoExecute) return true;
        }
        return false;
    }
}
