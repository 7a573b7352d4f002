using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Runs the pods of a StatefulSet, with permanent names and claims.</summary>
public sealed class StatefulSetController : IController
{
    public string Name => "statefulset-controller";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.StatefulSets),
        TemplateRevisions.WakeOwner<StatefulSet>(),
        OwnedPods.WakeOwners<StatefulSet>(set => set.Spec.Selector),
        new(Resources.Pods, WakeNamesake),
        new(Resources.PersistentVolumeClaims, static (in change, view, wake) =>
        {
            foreach (var set in view.All<StatefulSet>(change.Key.Namespace))
            {
                if (change.Key.Name.Contains(set.Key.Name, StringComparison.Ordinal)) wake.Add(set.Key);
            }
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<StatefulSet>(key) is not { } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        var set = stored.Value;
        if (stored.IsTerminating)
        {
            var remaining = OwnedPods.Remaining(view, plan, stored);
            var counted = StatusOf(set, remaining, set.Status.CurrentRevision, set.Status.UpdateRevision, plan);
            plan.Replace(stored, set with { Status = counted });
            return plan.Build();
        }
        if (TemplateRevisions.Adopt(view, plan, stored, set.Spec.Selector)) return plan.Build();
        var pods = OwnedPods.Claim(view, plan, stored, set.Spec.Selector, pod => StatefulIdentity.OrdinalOf(set, pod.Name) >= 0);
        var revisions = TemplateRevisions.Follow(view, plan, stored, set.Spec.Template);
        var rollout = new StatefulRollout(view, plan, set, pods, revisions);
        rollout.Run();
        pods.AdoptOrphans();
        var status = StatusOf(set, pods, rollout.CurrentRevision, revisions.Latest, plan);
        // Claims get their owners only while the spec is new.
        if (rollout.IsCutShort) status = status with { ObservedGeneration = set.Status.ObservedGeneration };
        var inUse = pods.Living.Concat(pods.Stopping).Select(pod => pod.Metadata.Labels.Get(TemplateRevisions.HashLabel) ?? "")
            .Append(status.CurrentRevision).ToHashSet(StringComparer.Ordinal);
        revisions.Forget(set.Spec.RevisionHistoryLimit ?? 10, inUse);
        if (!plan.Replace(stored, set with { Status = status }) && plan.Count > 0) plan.Pin(stored.Key);
        return plan.Build();
    }

    private static StatefulSetStatus StatusOf(StatefulSet set, OwnedPods pods, string current, string latest, PlanBuilder plan)
    {
        int replicas = pods.Living.Count + pods.Stopping.Count + pods.Created.Count;
        var running = pods.Living.Concat(pods.Stopping);
        int ready = running.Count(pod => PodStatuses.IsReady(pod.Value));
        int OfRevision(string revision) => pods.Living.Count(pod => StatefulRollout.IsOf(pod, revision))
            + pods.Created.Count(pod => pod.Metadata.Labels.Get(TemplateRevisions.HashLabel) == revision);
        int updated = OfRevision(latest);
        // The update is complete, so its revision becomes the current one.
        bool isComplete = replicas == (set.Spec.Replicas ?? 1) && updated == replicas && ready == replicas;
        if (set.Spec.UpdateStrategy.Type == StatefulSetUpdateStrategyType.RollingUpdate && isComplete) current = latest;
        return set.Status with
        {
            ObservedGeneration = set.Metadata.Generation,
            Replicas = replicas,
            ReadyReplicas = ready,
            AvailableReplicas = running.Count(pod => PodRules.IsAvailable(pod, set.Spec.MinReadySeconds, plan)),
            CurrentReplicas = OfRevision(current),
            UpdatedReplicas = updated,
            CurrentRevision = current,
            UpdateRevision = latest,
            CollisionCount = set.Status.CollisionCount ?? 0,
        };
    }

    private static void WakeNamesake(in Change change, IView view, IWakeList wake)
    {
        if (change.After is not null) return;
        var pod = change.Key;
        int dash = pod.Name.LastIndexOf('-');
        if (dash > 0 && view.Find<StatefulSet>(pod.Namespace, pod.Name[..dash]) is { } set) wake.Add(set.Key);
    }
}
