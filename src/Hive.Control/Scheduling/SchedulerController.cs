using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>
/// Assigns pods to nodes. It checks every node for every pod, and the node with the highest score
/// wins. If scores are equal, a hash of pod and node decides, and then the name.
/// </summary>
/// <remarks>A binding takes effect only if the pod has not changed, the node still exists, and the
/// node's epoch is the same. The epoch changes with everything that could make the placement wrong,
/// but not with the scheduler's own bindings or status reports. Proposed bindings use the node's
/// resources at once. If a pod fits nowhere, it may preempt pods with a lower priority. Their
/// resources are then reserved until the pod is bound. The pods of a group are bound in one
/// transaction, and so are the preemptions for them.</remarks>
public sealed class SchedulerController(ControlLimits limits) : IBatchController, IMetricsSource
{
    private const string SchedulerName = "default-scheduler";

    /// <summary>
    /// Pause before a decision that depends on a proposal in progress: about the time of a commit.
    /// </summary>
    private static readonly TimeSpan ProposedAgainAfter = TimeSpan.FromMilliseconds(20);

    private readonly SchedulerCache _cache = new();
    private readonly SchedulerFigures _figures = new(SchedulerName);

    public string Name => SchedulerName;

    public Priority Priority => Priority.Workload;

    /// <summary>Number of pods that wait for free resources.</summary>
    public int ParkedCount => _cache.Parked.Count;

    public void Open(IView view, IHiddenCounters hidden)
    {
        _cache.Open(view, hidden);
        _figures.Open(view);
    }

    public void Close()
    {
        _cache.Close();
        _figures.Close();
    }

    public void Observe(in Change change, IView view, IHiddenCounters hidden)
    {
        _cache.Observe(change, hidden);
        _figures.Observe(change);
    }

    public void Committed(in ObjectKey key, LogTime now) => _figures.Settled(key, committed: true, now);

    public void Rejected(in ObjectKey key)
    {
        _cache.Rejected(key);
        _figures.Settled(key, committed: false, default);
    }

    public void Write(MetricsText text) => _figures.Write(text, ParkedCount);

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.Pods, static (in change, _, wake) =>
        {
            if (change.Is<Pod>() is { } pod && IsWaiting(pod)) wake.Add(change.Key);
        }),
        .. VolumeWatches.All,
        new(Resources.PodGroups, static (in change, view, wake) =>
            WakeWaiting(view.Matching<Pod>(change.Key.Namespace, Selector.Of(StringMap.Of((Gang.Label, change.Key.Name)))), wake)),
        // A rejected proposal frees resources, too. No change tells this, so the next change of any resource wakes the parked pods.
        Watch.Every((in _, _, wake) => _cache.WakeParked(wake)),
    ];

    /// <summary>
    /// Uses the order of <see cref="Order"/>: important pods first, then those that have waited
    /// longest.
    /// </summary>
    public Int128 RankOf(IView view, in ObjectKey key) =>
        view.Find<Pod>(key) is { } pod ? ((Int128)(-(long)(pod.Value.Spec.Priority ?? 0)) << 64) + pod.CreatedAt.Value : 0;

    public Plan Reconcile(IView view, ObjectKey key, Stamp now) => ReconcileMany(view, [key], now, 1)[0] ?? Plan.Nothing;

    public Plan?[] ReconcileMany(IView view, IReadOnlyList<ObjectKey> keys, Stamp now, int most)
    {
        var plans = new Plan?[keys.Count];
        var waiting = new List<(int Index, Stored<Pod> Pod)>();
        for (int i = 0; i < keys.Count; i++)
        {
            _cache.Begin(keys[i]);
            if (view.Find<Pod>(keys[i]) is { } pod && IsWaiting(pod.Value)) waiting.Add((i, pod));
            else plans[i] = Plan.Nothing;
        }
        waiting.Sort(static (left, right) => Order(left.Pod, right.Pod));
        var turn = new Turn(_cache, view, now, Name);
        foreach (var (index, pod) in waiting.Take(limits.PodsPerTurn))
        {
            if (most == 0) break;
            var plan = turn.Decide(pod);
            _figures.Decided(pod, plan, now.Log);
            if (!plan.IsEmpty) most--;
            plans[index] = plan;
        }
        return plans;
    }

    /// <summary>Important pods first, then those that have waited longest.</summary>
    public static int Order(Stored<Pod> left, Stored<Pod> right)
    {
        int order = (right.Value.Spec.Priority ?? 0).CompareTo(left.Value.Spec.Priority ?? 0);
        if (order == 0) order = left.CreatedAt.CompareTo(right.CreatedAt);
        return order != 0 ? order : left.Key.CompareTo(right.Key);
    }

    internal static bool IsWaiting(Pod pod) =>
        pod.Spec.NodeName.Length == 0 && PodStatuses.IsActive(pod) && pod.Spec.SchedulerName is ("" or SchedulerName);

    internal static void WakeWaiting(IEnumerable<Stored<Pod>> pods, IWakeList wake)
    {
        foreach (var pod in pods)
        {
            if (IsWaiting(pod.Value)) wake.Add(pod.Key);
        }
    }

    /// <summary>Makes decisions on one view.</summary>
    private sealed class Turn(SchedulerCache cache, IView view, Stamp now, string name)
    {
        private readonly NodeChoice _nodes = new(cache, view);

        /// <summary>Why the pod groups that were tried in this run cannot start.</summary>
        private readonly Dictionary<(string Namespace, string Name), string> _heldGangs = [];

        /// <summary>
        /// Shapes that fit on no node and cannot preempt other pods. Valid until the next change of
        /// a node. Further pods with such a shape need no new check.
        /// </summary>
        private readonly Dictionary<PodShape, (long Changes, string Reason)> _refused = [];

        public Plan Decide(Stored<Pod> pod)
        {
            var plan = new PlanBuilder(view, now, name);
            if (pod.Value.Spec.SchedulingGates.Count > 0) PlacementWriting.ReportGates(plan, pod);
            else if (Gang.NameOf(pod.Value) is { Length: > 0 } group) DecideMember(plan, pod, group);
            else DecideAlone(plan, pod);
            return plan.Build();
        }

        private void DecideAlone(PlanBuilder plan, Stored<Pod> pod)
        {
            if (_nodes.ShapeOf(pod, out string missing) is not { } shape)
            {
                PlacementWriting.Refuse(plan, pod, missing);
                return;
            }
            // The pod's own reservation must not block the pod.
            string? reservedOn = cache.Free(pod.Key);
            if (_nodes.Best(pod, shape, out var others) is not { } row)
            {
                Wait(plan, pod, shape, others);
                return;
            }
            var volumes = VolumeWriting.Choices(shape, row);
            VolumeWriting.Bind(plan, volumes);
            if (VolumeWriting.Select(plan, volumes, row.Name) is { Count: > 0 } awaited)
            {
                if (reservedOn is not null && reservedOn != row.Name) cache.TellParked(reservedOn);
                PlacementWriting.AwaitVolumes(plan, pod, awaited, row.Name);
                cache.Assume(pod, shape, new Displacement(row, [], 0));
                return;
            }
            if (reservedOn is not null) cache.TellParked(reservedOn);
            PlacementWriting.Bind(plan, view, pod, row);
            cache.Assume(pod, shape, row.Name);
        }

        /// <summary>No node can run the pod now. Preempts pods with lower priority if that helps.</summary>
        private void Wait(PlanBuilder plan, Stored<Pod> pod, PodShape shape, PodTopology? others)
        {
            string nominated = pod.Value.Status.NominatedNodeName;
            cache.Parked.Add(pod.Key, shape);
            if (_refused.TryGetValue(shape, out var refused) && refused.Changes == cache.Columns.ChangedSlots.Count)
            {
                PlacementWriting.Refuse(plan, pod, refused.Reason);
                return;
            }
            var tally = Placement.Explain(cache.Columns, shape, others);
            if (tally.AnyFits)
            {
                if (nominated.Length > 0) cache.Columns.Reserve(new PlacedPod(pod.Key, nominated, shape, Assumed: false));
                return;
            }
            var budgets = new DisruptionBudgets(view);
            if (Preemption.Of(pod.Value, cache.Columns, shape, others, budgets, view.At) is not { } found)
            {
                string reason = tally.ToString();
                if (pod.Value.Spec.PreemptionPolicy != PreemptionPolicy.Never) _refused[shape] = (cache.Columns.ChangedSlots.Count, reason);
                PlacementWriting.Refuse(plan, pod, reason);
                return;
            }
            if (found.Victims.Any(victim => victim.Assumed))
            {
                // A pod can be preempted only after its binding is visible.
                plan.LookAgain(now.Log + ProposedAgainAfter);
                return;
            }
            PlacementWriting.Refuse(plan, pod, tally + DisplacementWriting.Waits(found.Node.Name), found.Node.Name);
            DisplacementWriting.Write(plan, view, [(pod, found)], budgets);
            cache.Assume(pod, shape, found);
        }

        private void DecideMember(PlanBuilder plan, Stored<Pod> pod, string group)
        {
            if (cache.Columns.Find(pod.Key) is not null || cache.Columns.FindReserved(pod.Key) is { Assumed: true })
            {
                // It was decided with another pod of its group, and the view does not show it yet.
                plan.LookAgain(now.Log + ProposedAgainAfter);
                return;
            }
            var place = (pod.Key.Namespace, group);
            if (!_heldGangs.TryGetValue(place, out string? held))
            {
                var gang = Gang.Of(view, pod.Key.Namespace, group, _nodes.IsPlaced, IsWaiting);
                if (gang is { Missing: <= 0 })
                {
                    DecideAlone(plan, pod);
                    return;
                }
                held = gang is null
                    ? $"pod group \"{group}\" not found"
                    : new GangStart(cache, view, _nodes, gang).Run(plan, pod, now.Log + ProposedAgainAfter);
                if (held.Length == 0) return;
                _heldGangs[place] = held;
            }
            // If the pod fits nowhere on its own, it is tried again when a node has more free resources for it.
            if (_nodes.ShapeOf(pod, out _) is { } shape) cache.Parked.Add(pod.Key, shape);
            PlacementWriting.Refuse(plan, pod, held);
        }
    }
}
