using Hive.Control.Scheduling;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Runs one pod of a DaemonSet on each matching node.</summary>
public sealed class DaemonSetController : IController
{
    public string Name => "daemonset-controller";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.DaemonSets),
        OwnedPods.WakeOwners<DaemonSet>(set => set.Spec.Selector),
        TemplateRevisions.WakeOwner<DaemonSet>(),
        new(Resources.Nodes, static (in change, view, wake) =>
        {
            // Heartbeats do not matter here.
            if (!DaemonPlacement.IsChanged(change.Was<Node>(), change.Is<Node>())) return;
            foreach (var set in view.All<DaemonSet>()) wake.Add(set.Key);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<DaemonSet>(key) is not { IsTerminating: false } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        var set = stored.Value;
        if (TemplateRevisions.Adopt(view, plan, stored, set.Spec.Selector)) return plan.Build();
        var pods = OwnedPods.Claim(view, plan, stored, set.Spec.Selector);
        var revisions = TemplateRevisions.Follow(view, plan, stored, set.Spec.Template);
        var template = DaemonPlacement.Template(set, revisions.Hash);
        var nodes = DaemonNode.All(view, pods, template, revisions.Hash, set.Spec.MinReadySeconds, plan);
        RemoveStray(pods, nodes);
        foreach (var node in nodes) Keep(pods, node, template, plan);
        if (set.Spec.UpdateStrategy is { Type: DaemonSetUpdateStrategyType.RollingUpdate } strategy)
        {
            DaemonUpdate.Roll(pods, nodes, template, strategy.RollingUpdate ?? new RollingUpdateDaemonSet());
        }
        pods.AdoptOrphans();
        var inUse = pods.Living.Concat(pods.Stopping).Select(pod => pod.Metadata.Labels.Get(TemplateRevisions.HashLabel) ?? "")
            .ToHashSet(StringComparer.Ordinal);
        // A user may need the last revision to go back from a template whose pods are refused.
        if (plan.Refusal is null) revisions.Forget(set.Spec.RevisionHistoryLimit ?? 10, inUse, countsUsed: true);
        if (!plan.Replace(stored, set with { Status = StatusOf(set, nodes, plan) }) && plan.Count > 0) plan.Pin(stored.Key);
        return plan.Build();
    }

    /// <summary>Deletes pods of nodes that no longer exist.</summary>
    private static void RemoveStray(OwnedPods pods, IReadOnlyList<DaemonNode> nodes)
    {
        var names = nodes.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var pod in pods.Living.Where(pod => !names.Contains(DaemonPlacement.NodeOf(pod.Value))).ToArray()) pods.Delete(pod);
    }

    /// <summary>
    /// Ensures that there is exactly one pod if the node should run one, and none otherwise.
    /// </summary>
    private static void Keep(OwnedPods pods, DaemonNode node, PodTemplateSpec template, PlanBuilder plan)
    {
        if (!node.MayStay)
        {
            foreach (var pod in node.Living.Concat(node.Finished).ToArray()) node.Delete(pods, pod);
            return;
        }
        foreach (var failed in node.Finished.ToArray())
        {
            // A pod that fails at once must not be replaced without a pause.
            var created = failed.Metadata.CreationTimestamp ?? default;
            if (!plan.Timers.HasWaited(failed, created, DaemonPlacement.RetrySeconds)) continue;
            node.Delete(pods, failed);
            if (!failed.IsTerminating) TellEnd(plan, pods.Owner, failed);
        }
        // If a node has two pods of the same revision, delete the younger one.
        foreach (var surplus in node.Living.GroupBy(pod => node.IsNew(pod))
            .SelectMany(same => same.OrderBy(pod => pod.CreatedAt).Skip(1)).ToArray())
        {
            node.Delete(pods, surplus);
        }
        if (node is { ShouldRun: true, Living.Count: 0, Finished.Count: 0, Stopping.Count: 0 }) node.Create(pods, template);
    }

    private static void TellEnd(PlanBuilder plan, Stored set, Stored<Pod> pod)
    {
        string which = $"daemon pod {pod.Key.Namespace}/{pod.Key.Name} on node {pod.Value.Spec.NodeName}";
        bool hasFailed = pod.Value.Status.Phase == PodPhase.Failed;
        if (hasFailed) plan.Tell(set, EventWriting.Warning, "FailedDaemonPod", $"Found failed {which}, will try to kill it");
        else plan.Tell(set, EventWriting.Normal, "SucceededDaemonPod", $"Found succeeded {which}, will try to delete it");
    }

    /// <summary>A node counts by its oldest pod. So it is updated only when its old pod is gone.</summary>
    private static DaemonSetStatus StatusOf(DaemonSet set, IReadOnlyList<DaemonNode> nodes, PlanBuilder plan)
    {
        var wanted = nodes.Where(node => node.ShouldRun).ToArray();
        int available = wanted.Count(node => node.Oldest is { } pod && PodRules.IsAvailable(pod, set.Spec.MinReadySeconds, plan));
        return set.Status with
        {
            DesiredNumberScheduled = wanted.Length,
            CurrentNumberScheduled = wanted.Count(node => node.HasPod),
            NumberMisscheduled = nodes.Count(node => !node.ShouldRun && node.HasPod),
            NumberReady = wanted.Count(node => node.Oldest is { } pod && PodStatuses.IsReady(pod.Value)),
            UpdatedNumberScheduled = wanted.Count(node => node.Oldest is { } pod ? node.IsNew(pod) : node.HasNewPod),
            NumberAvailable = available,
            NumberUnavailable = wanted.Length - available,
            ObservedGeneration = set.Metadata.Generation,
        };
    }
}
