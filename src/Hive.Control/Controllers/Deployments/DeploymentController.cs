using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Applies changes of a Deployment's template to its ReplicaSets. Supports rolling updates and
/// Recreate, rollback, pausing, and a progress deadline. All changes of one step are one
/// transaction: a new ReplicaSet, the sizes of old ones, the status, and events.
/// </summary>
public sealed class DeploymentController : IController
{
    public string Name => "deployment-controller";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.Deployments),
        new(Resources.ReplicaSets, static (in change, view, wake) =>
        {
            WakeOwner(change.Was<ReplicaSet>(), view, wake);
            WakeOwner(change.Is<ReplicaSet>(), view, wake);
        }),
        new(Resources.Pods, static (in change, view, wake) => WakeAtEndOfPod(change.Was<Pod>(), view, wake)),
        // These decide only how a rollout begins. The end of the old pod changes its ReplicaSet, which wakes the Deployment.
        Watch.ReadOnly(Resources.PersistentVolumeClaims),
        Watch.ReadOnly(Resources.PersistentVolumes),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Deployment>(key) is not { } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        // The stored Deployment may lack defaults if it did not come through the API server. Its template would then never
        // match that of a ReplicaSet.
        var deployment = (Deployment)KindOf<Deployment>.Definition.WithDefaults(stored.Value);
        if (deployment.Spec.Selector is not { } selector || (selector.MatchLabels.IsEmpty && selector.MatchExpressions.Count == 0))
        {
            return Plan.Nothing;
        }
        var rollout = new Rollout(deployment, Claim(view, plan, stored));
        rollout.New = rollout.Sets.FirstOrDefault(set => TemplateHash.Same(set.Value.Spec.Template, deployment.Spec.Template))
            ?? rollout.Sets.LastOrDefault(set => TemplateHash.GiveSamePods(set.Value.Spec.Template, deployment.Spec.Template))
            ?? rollout.Sets.LastOrDefault(set => UpgradedTemplates.IsStillNew(set.Value, deployment));
        if (stored.IsTerminating)
        {
            WriteStatus(plan, stored, rollout, DeploymentStatusRules.Counted(rollout, plan.Time));
            return plan.Build();
        }
        if (CompletedReplicas.AreAll(view, rollout))
        {
            // After a refusal, the completed pods keep their places, so nothing runs again.
            Refusal? refused = plan.Try(() => ScaleToZero(plan, stored));
            if (refused is null) return plan.Build();
        }
        var before = rollout.Sets.Select(set => set.Replicas).ToList();
        bool created = false;
        int? collisions = null;
        if (!deployment.Spec.Paused && rollout.New is null && MayCreate(view, rollout)) (created, collisions) = MakeNew(view, rollout);
        if (rollout.New is { } present) KeepNewInStep(rollout, present);
        if (deployment.Spec.Paused || (!created && ProportionalScaling.IsScaling(rollout))) ProportionalScaling.Step(rollout);
        else Advance(view, rollout);
        var status = DeploymentStatusRules.Of(rollout, created, stored, plan);
        if (plan.Try(() => WriteSets(plan, stored, rollout, before, status)) is { } refusal) Stay(plan, stored, rollout, before, refusal);
        else WriteStatus(plan, stored, rollout, status with { CollisionCount = collisions ?? status.CollisionCount });
        return plan.Build();
    }

    private static void ScaleToZero(PlanBuilder plan, Stored<Deployment> stored)
    {
        plan.Scale(stored, KindOf<Deployment>.Definition, 0);
        plan.Tell(stored, EventWriting.Normal, "Completed", "Scaled to 0, because all pods have ended with exit code 0");
    }

    private static void Advance(IView view, Rollout rollout)
    {
        if (!EndsOldPodsFirst(view, rollout.Deployment))
        {
            RollingUpdate.Step(rollout);
            return;
        }
        foreach (var old in rollout.Old) old.ScaleTo(0);
        if (!OldPodsRemain(view, rollout)) RollingUpdate.ScaleNew(rollout);
    }

    /// <summary>With Recreate, the new ReplicaSet is created only after all old pods have ended.</summary>
    private static bool MayCreate(IView view, Rollout rollout) => !EndsOldPodsFirst(view, rollout.Deployment) || !OldPodsRemain(view, rollout);

    private static bool EndsOldPodsFirst(IView view, Deployment deployment) =>
        deployment.Spec.Strategy.Type == DeploymentStrategyType.Recreate
        || Fencing.RunsOnce(deployment)
        || SingleWriter.Guards(view, deployment);

    private static bool OldPodsRemain(IView view, Rollout rollout) => rollout.Old.Any(old =>
        old.Replicas > 0 || view.OwnedBy<Pod>(old.Value.Metadata.Uid).Any(pod => !PodStatuses.HasEnded(pod.Value)));

    private static List<RolloutSet> Claim(IView view, PlanBuilder plan, Stored<Deployment> deployment)
    {
        var selector = Selector.Of(deployment.Value.Spec.Selector);
        var sets = new List<RolloutSet>();
        foreach (var set in view.OwnedBy<ReplicaSet>(deployment.Uid))
        {
            if (!Ownership.IsControlledBy(set.Value, deployment.Uid)) continue;
            if (selector.Matches(set.Metadata.Labels)) sets.Add(new RolloutSet(set, set.Value));
            else if (!set.IsTerminating && !deployment.IsTerminating) plan.Replace(set, Ownership.Released(set.Value, deployment.Uid));
        }
        foreach (var set in view.Orphans<ReplicaSet>(deployment.Value.Namespace, selector))
        {
            if (set.IsTerminating || deployment.IsTerminating) continue;
            sets.Add(new RolloutSet(set, Ownership.Adopted(set.Value, deployment.Value)));
        }
        sets.RemoveAll(set => set.Stored!.IsTerminating && set.Replicas == 0 && set.Value.Status.Replicas == 0);
        sets.Sort((left, right) =>
        {
            int order = left.Stored!.CreatedAt.CompareTo(right.Stored!.CreatedAt);
            return order != 0 ? order : string.CompareOrdinal(left.Name, right.Name);
        });
        return sets;
    }

    /// <summary>
    /// Creates the ReplicaSet for the current template. If another ReplicaSet already has its name,
    /// increases the collision count, which changes the hash.
    /// </summary>
    private static (bool Created, int? Collisions) MakeNew(IView view, Rollout rollout)
    {
        var deployment = rollout.Deployment;
        int collisions = deployment.Status.CollisionCount ?? 0;
        string hash = TemplateHash.Of(deployment.Spec.Template, collisions);
        string name = $"{deployment.Name}-{hash}";
        if (view.Find(new ObjectKey(Resources.ReplicaSets, deployment.Namespace, name)) is not null) return (false, collisions + 1);
        var template = deployment.Spec.Template;
        var labels = template.Metadata.Labels.With(DeploymentAnnotations.HashLabel, hash);
        var selector = deployment.Spec.Selector!;
        var made = new RolloutSet(null, new ReplicaSet
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Namespace = deployment.Namespace,
                Labels = labels,
                OwnerReferences = [Ownership.By(deployment)],
            },
            Spec = new ReplicaSetSpec
            {
                Replicas = 0,
                MinReadySeconds = deployment.Spec.MinReadySeconds,
                Selector = selector with { MatchLabels = selector.MatchLabels.With(DeploymentAnnotations.HashLabel, hash) },
                Template = template with { Metadata = template.Metadata with { Labels = labels } },
            },
        });
        rollout.Sets.Add(made);
        rollout.New = made;
        return (true, null);
    }

    /// <summary>Updates annotations, revision and minReadySeconds of the new ReplicaSet.</summary>
    private static void KeepNewInStep(Rollout rollout, RolloutSet present)
    {
        long highest = rollout.Old.Select(set => DeploymentAnnotations.RevisionOf(set.Value)).DefaultIfEmpty(0).Max();
        var annotations = DeploymentAnnotations.CopiedTo(present.Value.Metadata.Annotations, rollout.Deployment);
        annotations = DeploymentAnnotations.WithRevision(annotations, highest + 1);
        if (present.Stored is null || present.Replicas == 0) annotations = DeploymentAnnotations.WithCounts(annotations, rollout);
        present.Annotate(annotations);
        present.Value = present.Value with { Spec = present.Value.Spec with { MinReadySeconds = rollout.Deployment.Spec.MinReadySeconds } };
    }

    /// <summary>Writes the status of the stored ReplicaSets after a refusal. Without a new one, the old ones still scale.</summary>
    private static void Stay(PlanBuilder plan, Stored<Deployment> stored, Rollout refused, List<int> before, Refusal refusal)
    {
        var rollout = refused.AsStored();
        var status = DeploymentStatusRules.Of(rollout, newCreated: false, stored, plan);
        if (refusal is { Reason: Refusal.FailedCreate, IsExpected: false })
        {
            string message = $"Failed to create new replica set \"{refusal.Key.Name}\": {refusal.Message}";
            plan.Report(refusal, stored, DeploymentStatusRules.ReplicaSetCreateError, message);
            status = DeploymentStatusRules.WithCreateError(rollout.Deployment, status, message, plan.Time);
            if (ProportionalScaling.IsScaling(rollout))
            {
                ProportionalScaling.Step(rollout);
                plan.Try(() => WriteSets(plan, stored, rollout, before, status));
            }
        }
        WriteStatus(plan, stored, rollout, status);
    }

    private static void WriteSets(PlanBuilder plan, Stored<Deployment> stored, Rollout rollout, List<int> before, DeploymentStatus status)
    {
        var doomed = RevisionHistory.Surplus(rollout, status);
        for (int i = 0; i < rollout.Sets.Count; i++)
        {
            var set = rollout.Sets[i];
            int was = i < before.Count ? before[i] : 0;
            if (set.Stored is null) plan.Create(set.Value);
            else if (doomed.Contains(set)) plan.Try(() => plan.Delete(set.Stored));
            else plan.Replace(set.Stored, set.Value, SpecChanged(set));
            if (set.Replicas == was) continue;
            string direction = set.Replicas > was ? "up" : "down";
            plan.Tell(stored, EventWriting.Normal, "ScalingReplicaSet",
                $"Scaled {direction} replica set {set.Name} from {was} to {set.Replicas}");
        }
        // The new sizes depend on the number of pods and available pods of each ReplicaSet.
        if (!rollout.Sets.Select(set => set.Replicas).SequenceEqual(before))
        {
            foreach (var set in rollout.Sets.Where(set => set.Stored is not null)) plan.Pin(set.Stored!.Key);
        }
    }

    private static void WriteStatus(PlanBuilder plan, Stored<Deployment> stored, Rollout rollout, DeploymentStatus status)
    {
        var deployment = stored.Value with { Status = status };
        if (rollout.New is { } present)
        {
            string revision = present.Value.Metadata.Annotations.Get(DeploymentAnnotations.Revision) ?? "1";
            deployment = deployment with
            {
                Metadata = deployment.Metadata with
                {
                    Annotations = deployment.Metadata.Annotations.With(DeploymentAnnotations.Revision, revision),
                },
            };
        }
        if (!plan.Replace(stored, deployment, subresource: "status") && plan.Count > 0) plan.Pin(stored.Key);
    }

    private static bool SpecChanged(RolloutSet set) =>
        set.Replicas != (set.Stored!.Value.Spec.Replicas ?? 1) || set.Value.Spec.MinReadySeconds != set.Stored.Value.Spec.MinReadySeconds;

    private static void WakeOwner(ReplicaSet? set, IView view, IWakeList wake)
    {
        if (set is null) return;
        if (OwnerFacts.ControllerOf(set) is { } owner)
        {
            if (owner.Kind == "Deployment") wake.Add(new ObjectKey(Resources.Deployments, set.Namespace, owner.Name));
        }
        foreach (var deployment in view.All<Deployment>(set.Namespace))
        {
            // Also wake the Deployment for foreign ReplicaSets, because their names may conflict with that of its new ReplicaSet.
            if (set.Name.StartsWith(deployment.Key.Name, StringComparison.Ordinal)
                || Selector.Of(deployment.Value.Spec.Selector).Matches(set.Metadata.Labels)) wake.Add(deployment.Key);
        }
    }

    /// <summary>Wakes a Deployment with strategy Recreate when an old pod has ended, and any one whose pod may have completed.</summary>
    private static void WakeAtEndOfPod(Pod? pod, IView view, IWakeList wake)
    {
        if (pod is null || OwnerFacts.ControllerOf(pod) is not { Kind: "ReplicaSet" } owner) return;
        if (view.Find<ReplicaSet>(pod.Namespace, owner.Name) is not { } set
            || OwnerFacts.ControllerOf(set.Value) is not { Kind: "Deployment" } above)
        {
            return;
        }
        var key = new ObjectKey(Resources.Deployments, pod.Namespace, above.Name);
        if (view.Find<Deployment>(key) is not { } deployment) return;
        if (RestartOnFailure.AppliesTo(pod.Metadata) || EndsOldPodsFirst(view, deployment.Value)) wake.Add(key);
    }
}

/// <summary>
/// Deletes the oldest ReplicaSets beyond the history limit. The others are kept for rollbacks.
/// </summary>
internal static class RevisionHistory
{
    public static SortedSet<RolloutSet> Surplus(Rollout rollout, DeploymentStatus status)
    {
        var doomed = new SortedSet<RolloutSet>(Comparer<RolloutSet>.Create((left, right) => string.CompareOrdinal(left.Name, right.Name)));
        if (!rollout.Deployment.Spec.Paused && !DeploymentStatusRules.IsComplete(rollout.Deployment, status)) return doomed;
        int kept = rollout.Deployment.Spec.RevisionHistoryLimit ?? 10;
        var idle = rollout.Old
            .Where(set => set.Stored is { IsTerminating: false } && set.Replicas == 0 && set.Value.Status.Replicas == 0
                && set.Value.Status.ObservedGeneration >= set.Stored.Metadata.Generation)
            .OrderBy(set => DeploymentAnnotations.RevisionOf(set.Value)).ThenBy(set => set.Stored!.CreatedAt).ToList();
        foreach (var set in idle.Take(rollout.Old.Count(set => set.Stored is { IsTerminating: false }) - kept)) doomed.Add(set);
        return doomed;
    }
}
