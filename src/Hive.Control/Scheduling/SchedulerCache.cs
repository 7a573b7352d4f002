using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>
/// The scheduler's data about nodes and pods: the view, plus its own proposals that the view does
/// not show yet. Also finds the waiting pods that may fit after a change.
/// </summary>
internal sealed class SchedulerCache
{
    private readonly SortedSet<string> _roomier = new(StringComparer.Ordinal);

    /// <summary>Pods that were decided together, by the pod whose key the proposal used.</summary>
    private readonly Dictionary<ObjectKey, IReadOnlyList<ObjectKey>> _gangs = [];
    private readonly TopologyCounts _topologies = new();
    private int _placedWithRules;
    private bool _placedAnew;

    public NodeColumns Columns { get; private set; } = new();

    public ShapeScans Scans { get; } = new();

    /// <summary>Pods that no node can run.</summary>
    public ParkedPods Parked { get; } = new();

    public void Open(IView view, IHiddenCounters hidden)
    {
        var assumed = Columns.Placed.Where(pod => pod.Assumed).ToList();
        Close();
        foreach (var node in view.All<Node>()) Columns.Upsert(node, hidden.Of(HiddenKeys.NodeEpoch(node.Key.Name)));
        foreach (var space in view.All<Namespace>()) Columns.SetNamespace(space.Key.Name, space.Metadata.Labels);
        foreach (var pod in view.All<Pod>())
        {
            if (PodRules.HoldsResources(pod.Value))
            {
                Place(PlacedPod.Of(pod.Key, pod.Value, Parked.ShapeOf(pod.Value), pod.Value.Spec.NodeName));
            }
            FollowNomination(pod.Key, pod.Value);
        }
        // Keep assumptions about proposals in progress, because their results are still unknown.
        foreach (var pod in assumed)
        {
            if (Columns.Find(pod.Key) is null && view.Find(pod.Key) is not null) Place(pod);
        }
    }

    public void Close()
    {
        Columns = new NodeColumns();
        Scans.Clear();
        _topologies.Clear();
        Parked.Clear();
        _roomier.Clear();
        _gangs.Clear();
        _placedWithRules = 0;
    }

    public void Observe(in Change change, IHiddenCounters hidden)
    {
        if (change.Key.Resource == Resources.Pods) ObservePod(change, hidden);
        if (change.Key.Resource == Resources.Namespaces) ObserveNamespace(change);
        if (change.Key.Resource != Resources.Nodes) return;
        if (change.After is Stored<Node> node) Columns.Upsert(node, hidden.Of(HiddenKeys.NodeEpoch(node.Key.Name)));
        else Columns.Remove(change.Key.Name);
        _roomier.Add(change.Key.Name);
    }

    /// <summary>Wakes the waiting pods that may fit now, after all changes since the last call.</summary>
    public void WakeParked(IWakeList wake)
    {
        if (_roomier.Count == 0 && !_placedAnew) return;
        _placedAnew = false;
        foreach (string name in _roomier)
        {
            if (!Columns.TryFindSlot(name, out int slot)) continue;
            Parked.WakeFitting(Columns, slot, wake);
            foreach (var reserved in Columns.At(slot)!.Reserved) wake.Add(reserved.Key);
        }
        // After any change, a pod with rules about other pods may fit on a different node.
        Parked.WakeThoseWithRules(wake);
        _roomier.Clear();
    }

    /// <summary>The result of rules about other pods. Null if no such rule concerns the shape.</summary>
    public PodTopology? TopologyOf(PodShape shape)
    {
        if (!shape.LooksAtOtherPods && _placedWithRules == 0) return null;
        var topology = _topologies.Of(Columns, shape);
        return topology.IsEmpty ? null : topology;
    }

    /// <summary>
    /// A new decision about the pod begins: the results of all proposals under its key are visible.
    /// </summary>
    public void Begin(in ObjectKey key)
    {
        Parked.Remove(key);
        _gangs.Remove(key);
    }

    /// <summary>A binding was proposed. The node's resources count as used at once.</summary>
    public void Assume(Stored<Pod> pod, PodShape shape, string node) =>
        Place(PlacedPod.Of(pod.Key, pod.Value, shape, node) with { Assumed = true, NominatedBefore = pod.Value.Status.NominatedNodeName });

    /// <summary>A decision about a pod group was proposed under the key of one of its pods.</summary>
    public void AssumeGang(in ObjectKey proposedAs, IReadOnlyList<ObjectKey> pods) => _gangs[proposedAs] = pods;

    /// <summary>
    /// A preemption was proposed. The victims count as ending, and their resources are reserved.
    /// </summary>
    public void Assume(Stored<Pod> pod, PodShape shape, Displacement displacement)
    {
        foreach (var victim in displacement.Victims) Columns.Place(victim with { IsEnding = true, DisplacedBy = pod.Key });
        string node = displacement.Node.Name, before = pod.Value.Status.NominatedNodeName;
        Columns.Reserve(new PlacedPod(pod.Key, node, shape, Assumed: node != before || displacement.Victims.Count > 0)
        {
            NominatedBefore = before,
        });
    }

    /// <summary>The proposal for this key did not take effect.</summary>
    public void Rejected(in ObjectKey key)
    {
        if (_gangs.Remove(key, out var gang))
        {
            foreach (var pod in gang) TakeBack(pod);
        }
        TakeBack(key);
    }

    /// <summary>Removes a placement that was only tried.</summary>
    public void Forget(in ObjectKey key) => Unplace(key, tellParked: false);

    /// <summary>Removes a pod's reservation, because the pod will be placed now.</summary>
    /// <returns>The node with the freed resources. Null if there was no reservation.</returns>
    public string? Free(in ObjectKey key) => Columns.Release(key);

    /// <summary>Records that a node has more free resources, so that waiting pods are checked.</summary>
    public void TellParked(string node) => _roomier.Add(node);

    private void TakeBack(in ObjectKey key)
    {
        PlacedPod? assumed = null;
        if (Columns.Find(key) is { Assumed: true } placed)
        {
            assumed = placed;
            Unplace(key);
        }
        else if (Columns.FindReserved(key) is { Assumed: true } reserved)
        {
            assumed = reserved;
            Release(key);
        }
        if (assumed?.NominatedBefore.Length > 0) Columns.Reserve(assumed with { Node = assumed.NominatedBefore, Assumed = false });
    }

    /// <summary>With other labels, the pods of a namespace may match other terms, so any node may take a waiting pod.</summary>
    private void ObserveNamespace(in Change change)
    {
        StringMap? labels = change.Is<Namespace>()?.Metadata.Labels;
        Columns.SetNamespace(change.Key.Name, labels);
        if (Parked.Count == 0 || labels is null || change.Was<Namespace>()?.Metadata.Labels.Equals(labels) != false) return;
        for (int slot = 0; slot < Columns.SlotCount; slot++)
        {
            if (Columns.At(slot) is { } row) _roomier.Add(row.Name);
        }
    }

    private void ObservePod(in Change change, IHiddenCounters hidden)
    {
        var pod = change.Is<Pod>();
        FollowNomination(change.Key, pod);
        if (change.After is Stored<Pod> written) FollowEpoch(written, hidden);
        if (pod is not null && PodRules.HoldsResources(pod))
        {
            ObservePlaced(change, pod, hidden);
        }
        else if (pod is null || PodStatuses.HasEnded(pod))
        {
            Unplace(change.Key);
            Parked.Remove(change.Key);
        }
    }

    /// <summary>Any write of a pod may raise its node's epoch, as a resize does. A binding with an older epoch is refused.</summary>
    private void FollowEpoch(Stored<Pod> pod, IHiddenCounters hidden)
    {
        string node = pod.Value.Spec.NodeName;
        if (!Columns.TryFindSlot(node, out int slot)) return;
        Revision epoch = hidden.Of(HiddenKeys.NodeEpoch(node));
        // A later epoch belongs to a change that the view lacks. It is taken with that change.
        if (epoch != pod.ModifiedAt) return;
        Columns.At(slot)!.Epoch = epoch;
        _roomier.Add(node);
    }

    private void ObservePlaced(in Change change, Pod pod, IHiddenCounters hidden)
    {
        string node = pod.Spec.NodeName;
        Parked.Remove(change.Key);
        _gangs.Remove(change.Key);
        // Another client has bound the pod, which has also changed the node's epoch.
        var known = Columns.Find(change.Key);
        bool own = known is not null && string.Equals(known.Node, node, StringComparison.Ordinal);
        if (!own && Columns.TryFindSlot(node, out int slot)) Columns.At(slot)!.Epoch = hidden.Of(HiddenKeys.NodeEpoch(node));
        _placedAnew |= change.Before is not Stored<Pod> { Value.Spec.NodeName.Length: > 0 };
        // A binding takes effect only if the pod is unchanged, so its known shape is still right, unless it got its node's zone.
        bool keepsShape = own && known!.Assumed && known.Shape.Labels.Equals(pod.Metadata.Labels);
        var placed = PlacedPod.Of(change.Key, pod, keepsShape ? known!.Shape : Parked.ShapeOf(pod), node);
        // Spread constraints count neither a pod that ends, nor one with other labels.
        _placedAnew |= own && (known!.IsEnding != placed.IsEnding || !known.Shape.Labels.Equals(placed.Shape.Labels));
        if (own && ReferenceEquals(known!.Shape, placed.Shape)) Columns.Update(placed);
        else Place(placed);
        // Pods with reservations on this node may no longer fit.
        if (Columns.IsReserved(node)) _roomier.Add(node);
    }

    /// <summary>Reserves resources for a waiting pod on the node that its status names.</summary>
    private void FollowNomination(in ObjectKey key, Pod? pod)
    {
        Release(key);
        if (pod is null || !SchedulerController.IsWaiting(pod) || pod.Status.NominatedNodeName.Length == 0) return;
        Columns.Reserve(new PlacedPod(key, pod.Status.NominatedNodeName, Parked.ShapeOf(pod), Assumed: false));
        // This reservation may have displaced one of a less important pod.
        _roomier.Add(pod.Status.NominatedNodeName);
    }

    private void Release(in ObjectKey key)
    {
        if (Columns.Release(key) is not { } node) return;
        _roomier.Add(node);
        var preemptor = key;
        foreach (var victim in Columns.PodsOn(node).Where(pod => pod.DisplacedBy == preemptor).ToList())
        {
            Columns.Place(victim with { IsEnding = false, DisplacedBy = null });
        }
    }

    private void Place(PlacedPod pod)
    {
        Unplace(pod.Key, tellParked: false);
        Columns.Place(pod);
        if (pod.Shape.HasTerms) _placedWithRules++;
    }

    private void Unplace(in ObjectKey key, bool tellParked = true)
    {
        if (Columns.Find(key) is not { } pod) return;
        if (pod.Shape.HasTerms) _placedWithRules--;
        Columns.Unplace(key);
        if (tellParked) _roomier.Add(pod.Node);
    }
}
