using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// The stand-ins of one owner during a reconcile. A stand-in is a second pod for a replica whose node
/// is not ready. Both count as one replica, until the node is back, or until the stand-in is available
/// and a minute old. So a short gap moves no pod for good.
/// </summary>
public sealed class StandIns
{
    /// <summary>On a stand-in: the name of the pod that it replaces.</summary>
    public const string Annotation = "hive.io/stands-in-for";

    /// <summary>How long after the creation of its stand-in a pod may still return.</summary>
    public const int ReturnSeconds = 60;

    /// <summary>
    /// How long a returned pod must be ready until its stand-in is deleted.
    /// It includes the time to notice a new gap.
    /// </summary>
    public const int SteadySeconds = 15;

    /// <summary>The pods of a node that has a session but is not ready may still work, for example while its engine restarts.</summary>
    private const int NotReadySeconds = 15;

    private readonly IView _view;
    private readonly PlanBuilder _plan;
    private readonly OwnedPods _pods;

    /// <summary>For the newest pod of each replica, the pods that it stands in for, oldest first. A stand-in can get a stand-in.</summary>
    private readonly Dictionary<ObjectKey, List<Stored<Pod>>> _covered = [];

    private StandIns(IView view, PlanBuilder plan, OwnedPods pods) => (_view, _plan, _pods) = (view, plan, pods);

    /// <summary>Wakes the owners of the pods of a node whose readiness or taints have changed.</summary>
    public static Watch WakeOwners<T>() where T : HiveObject => new(Resources.Nodes, static (in change, view, wake) =>
    {
        if (!NodeTaints.IsStateChange(change)) return;
        var kind = KindCatalog.BuiltIn.Of<T>();
        foreach (var pod in view.PodsOn(change.Key.Name))
        {
            if (OwnerFacts.ControllerOf(pod.Value) is not { } owner || owner.Kind != kind.Kind) continue;
            wake.Add(new ObjectKey(kind.QualifiedResource, pod.Key.Namespace, owner.Name));
        }
    });

    /// <summary>
    /// Deletes the pods that a replica no longer needs. Afterwards <see cref="OwnedPods.Living"/> has
    /// one pod for each replica.
    /// </summary>
    public static StandIns Settle(IView view, PlanBuilder plan, OwnedPods pods, int minReadySeconds)
    {
        var standIns = new StandIns(view, plan, pods);
        foreach (var replica in Replicas(pods.Living))
        {
            var newest = replica[^1];
            bool isReplaced = standIns.IsOnReadyNode(newest) && PodRules.IsAvailable(newest, minReadySeconds, plan);
            bool isAwaited = standIns.AwaitsReturn(replica, newest);
            // A stand-in that has a node gives way only to a pod whose node has stayed for a while.
            bool holdsOn = isReplaced || (isAwaited && standIns.IsOnReadyNode(newest));
            int steadySeconds = isAwaited ? Math.Max(minReadySeconds, SteadySeconds) : 0;
            var returned = replica.Find(
                pod => pod != newest && standIns.IsOnReadyNode(pod) && (!holdsOn || standIns.IsSteady(pod, steadySeconds)));
            var kept = returned ?? newest;
            // A returned pod can be a stand-in itself. The pods before it stay until it is available.
            bool isAvailable = returned is null ? isReplaced : PodRules.IsAvailable(returned, minReadySeconds, plan);
            bool isFinal = isAvailable && !standIns.AwaitsReturn(replica, kept);
            var covered = standIns._covered[kept.Key] = isFinal ? [] : replica[..replica.IndexOf(kept)];
            if (returned is not null || isReplaced) plan.Pin(kept.Key);
            foreach (var pod in replica.Where(pod => pod != kept))
            {
                if (covered.Contains(pod) || !pods.Delete(pod)) pods.Living.Remove(pod);
            }
        }
        return standIns;
    }

    /// <summary>Deletes a replica: the pod, and the pods that it stands in for. False if the plan is full.</summary>
    public bool Delete(Stored<Pod> pod)
    {
        foreach (var covered in _covered.GetValueOrDefault(pod.Key) ?? [])
        {
            _pods.Living.Add(covered);
            if (_pods.Delete(covered)) continue;
            _pods.Living.Remove(covered);
            return false;
        }
        return _pods.Delete(pod);
    }

    /// <summary>Creates a stand-in for each pod that needs one.</summary>
    public void Create(PodTemplateSpec template)
    {
        foreach (var pod in _pods.Living.Where(NeedsStandIn).ToArray())
        {
            var marked = template.Metadata with { Annotations = template.Metadata.Annotations.With(Annotation, pod.Key.Name) };
            if (!_pods.Create(template with { Metadata = marked })) return;
            _pods.Living.Remove(pod);
            _plan.Pin(new ObjectKey(Resources.Nodes, "", pod.Value.Spec.NodeName));
            _plan.Tell(pod, EventWriting.Normal, "StandInCreated",
                $"Node {pod.Value.Spec.NodeName} is not ready. Unless it returns within a minute, "
                + $"this pod is deleted when stand-in {_pods.Created[^1].Name} is available");
        }
    }

    private bool NeedsStandIn(Stored<Pod> pod)
    {
        if (_view.Find<Node>("", pod.Value.Spec.NodeName) is not { } node) return false;
        if (node.Value.Spec.Taints.FirstOrDefault(NodeTaints.IsDraining) is not { } taint || IsOnReadyNode(pod)) return false;
        bool mayWork = taint.Key == NodeTaints.NotReady && !NodeShutdown.IsShownBy(node.Value) && !NodeIsolation.IsIsolated(node.Value);
        long seconds = Math.Max(_view.Settings.Get(SettingTable.StandInAfter), mayWork ? NotReadySeconds : 0);
        if (!_plan.Timers.HasCertainlyPassed(node, taint.TimeAdded ?? default, seconds)) return false;
        bool needs = StrandedPods.MayRunTwice(_view, pod.Value) && !StrandedPods.HasOwnToleration(_view, pod.Value, taint)
            && StrandedPods.CanRunElsewhere(_view, pod.Value);
        if (!needs) _plan.LookAgain(StrandedPods.AskAgainAfter);
        return needs;
    }

    /// <summary>True while the pod that a stand-in replaces may still return. A node that fails again loses that chance.</summary>
    private bool AwaitsReturn(List<Stored<Pod>> replica, Stored<Pod> standIn)
    {
        int place = replica.IndexOf(standIn);
        if (place == 0 || _view.Find<Node>("", replica[place - 1].Value.Spec.NodeName) is not { } node) return false;
        Time created = standIn.Metadata.CreationTimestamp ?? default;
        Time? failed = node.Value.Spec.Taints.FirstOrDefault(NodeTaints.IsDraining)?.TimeAdded;
        bool hasFailedAgain = failed?.UnixSeconds > created.UnixSeconds;
        return !hasFailedAgain && !_plan.Timers.HasWaited(standIn, created, ReturnSeconds);
    }

    /// <summary>A returned drone reports its pods as ready since before the gap. So the time of the node counts too.</summary>
    private bool IsSteady(Stored<Pod> pod, int seconds)
    {
        Stored<Node> node = _view.Find<Node>("", pod.Value.Spec.NodeName)!;
        Time returned = node.Value.Status.Conditions.Find(NodeConditionType.Ready)?.LastTransitionTime ?? default;
        return PodRules.IsAvailable(pod, seconds, _plan) && _plan.Timers.HasWaited(node, returned, Math.Min(seconds, SteadySeconds));
    }

    private bool IsOnReadyNode(Stored<Pod> pod) =>
        _view.Find<Node>("", pod.Value.Spec.NodeName) is { } node && NodeTaints.ReadyStatus(node.Value) == ConditionStatus.True;

    /// <summary>The replicas with more than one pod, each with its oldest pod first.</summary>
    private static List<List<Stored<Pod>>> Replicas(List<Stored<Pod>> living)
    {
        var standIns = living.Where(pod => pod.Metadata.Annotations.ContainsKey(Annotation)).OrderBy(pod => pod.CreatedAt).ToArray();
        if (standIns.Length == 0) return [];
        var byName = living.ToDictionary(pod => pod.Key.Name, StringComparer.Ordinal);
        var byNewest = new SortedDictionary<string, List<Stored<Pod>>>(StringComparer.Ordinal);
        foreach (var standIn in standIns)
        {
            string name = standIn.Metadata.Annotations[Annotation];
            // Users can write the annotation. So a pod is covered at most once, and only by a younger one.
            if (!byName.TryGetValue(name, out var original) || original.CreatedAt >= standIn.CreatedAt) continue;
            byName.Remove(name);
            byNewest[standIn.Key.Name] = [.. byNewest.Remove(name, out var older) ? older : [original], standIn];
        }
        return [.. byNewest.Values];
    }
}
