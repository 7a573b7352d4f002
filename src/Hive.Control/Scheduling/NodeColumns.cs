using Hive.Objects;
using Hive.Control.Controllers;

namespace Hive.Control.Scheduling;

/// <summary>A pod that uses resources of a node.</summary>
/// <param name="Assumed">True if its binding was proposed but is not in the model yet.</param>
public sealed record PlacedPod(ObjectKey Key, string Node, PodShape Shape, bool Assumed)
{
    /// <summary>When it was started or created.</summary>
    public Time Since { get; init; }

    /// <summary>True if the pod is being deleted, so that its resources will become free.</summary>
    public bool IsEnding { get; init; }

    /// <summary>
    /// The waiting pod for which this pod's deletion was proposed, if the model does not show it
    /// yet.
    /// </summary>
    public ObjectKey? DisplacedBy { get; init; }

    /// <summary>A pod as the view shows it.</summary>
    public static PlacedPod Of(in ObjectKey key, Pod pod, PodShape shape, string node) => new(key, node, shape, Assumed: false)
    {
        Since = pod.Status.StartTime ?? pod.Metadata.CreationTimestamp ?? default,
        IsEnding = pod.Metadata.DeletionTimestamp is not null,
    };

    /// <summary>For an assumed pod: the nominated node in its stored status.</summary>
    public string NominatedBefore { get; init; } = "";
}

/// <summary>
/// The data of all nodes for the scheduler, with one array for each number that is compared and one
/// row for each node. Row numbers are reused and depend on history, so no decision may depend on
/// them.
/// </summary>
public sealed class NodeColumns
{
    private readonly Dictionary<string, int> _slots = new(StringComparer.Ordinal);
    private readonly Stack<int> _free = new();
    private readonly Dictionary<ObjectKey, PlacedPod> _placed = [];
    private readonly Dictionary<string, TopologyDomains> _domains = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StringMap> _namespaces = new(StringComparer.Ordinal);
    private readonly ChangeLog<(PlacedPod Pod, int Sign)> _placements = new();
    private readonly Dictionary<string, List<PlacedPod>> _byNode = new(StringComparer.Ordinal);
    private readonly Reservations _reservations = new();
    private readonly SortedDictionary<int, int> _priorities = [];
    private Row?[] _rows = [];
    private long[] _freeMilliCpu = [];
    private long[] _freeMemory = [];
    private long[] _freeEphemeral = [];
    private long[] _freePods = [];

    private readonly ChangeLog<int> _changed = new();

    /// <summary>The data of a node that is not a number.</summary>
    public sealed class Row(Stored<Node> node)
    {
        public Stored<Node> Node { get; set; } = node;
        public string Name => Node.Key.Name;
        public string Zone { get; } = NodeTaints.ZoneOf(node.Value);

        /// <summary>Hash of the name, for breaking ties together with the pod's hash.</summary>
        public ulong NameHash { get; } = StableHash.Of(node.Key.Name);

        /// <summary>
        /// Taints that keep pods away, including the implied one of a node that is not ready.
        /// </summary>
        public IReadOnlyList<Taint> Taints { get; set; } = [];

        /// <summary>The node's epoch. A binding is invalid if it has changed.</summary>
        public Revision Epoch { get; set; }
        public long MilliCpu { get; set; }
        public long MemoryBytes { get; set; }

        /// <summary>Number of pods of each controller on this node, including assumed ones.</summary>
        public Dictionary<string, int> Owners { get; } = new(StringComparer.Ordinal);
        public List<(ObjectKey Pod, HostPort Port)> Ports { get; } = [];
        public Dictionary<string, long> FreeExtended { get; } = new(StringComparer.Ordinal);

        /// <summary>
        /// Waiting pods for which resources are reserved here. They do not count as placed.
        /// </summary>
        public IReadOnlyList<PlacedPod> Reserved { get; set; } = [];
    }

    /// <summary>Number of nodes.</summary>
    public int Count => _slots.Count;

    /// <summary>One more than the highest used slot. Lower slots may be empty.</summary>
    public int SlotCount { get; private set; }

    /// <summary>The slots of rows that have changed.</summary>
    public ChangeLog<int> ChangedSlots => _changed;

    /// <summary>Pods that were added to (+1) or removed from (-1) nodes.</summary>
    public ChangeLog<(PlacedPod Pod, int Sign)> Placements => _placements;

    /// <summary>
    /// Changes when a node is added or removed, when its labels or taints change, and when the labels
    /// of a namespace do. Counts by topology domain are then invalid.
    /// </summary>
    public int LabelVersion { get; private set; }

    /// <summary>The row in a slot. Null if the slot is empty.</summary>
    public Row? At(int slot) => _rows[slot];

    public ReadOnlySpan<long> FreeMilliCpu => _freeMilliCpu.AsSpan(0, SlotCount);
    public ReadOnlySpan<long> FreeMemoryBytes => _freeMemory.AsSpan(0, SlotCount);
    public ReadOnlySpan<long> FreeEphemeralBytes => _freeEphemeral.AsSpan(0, SlotCount);
    public ReadOnlySpan<long> FreePods => _freePods.AsSpan(0, SlotCount);

    /// <summary>All pods on nodes, unsorted. Use it only for counting.</summary>
    public IEnumerable<PlacedPod> Placed => _placed.Values;

    /// <summary>The topology domains of a node label.</summary>
    public TopologyDomains DomainsOf(string topologyKey)
    {
        if (_domains.TryGetValue(topologyKey, out var domains)) return domains;
        domains = new TopologyDomains();
        for (int slot = 0; slot < SlotCount; slot++) domains.Set(slot, _rows[slot]?.Node.Value.Metadata.Labels.Get(topologyKey));
        return _domains[topologyKey] = domains;
    }

    public StringMap LabelsOfNamespace(string name) => _namespaces.GetValueOrDefault(name) ?? StringMap.Empty;

    /// <param name="labels">Null if the namespace is gone.</param>
    public void SetNamespace(string name, StringMap? labels)
    {
        if (!LabelsOfNamespace(name).Equals(labels ?? StringMap.Empty)) LabelVersion++;
        if (labels is null) _namespaces.Remove(name);
        else _namespaces[name] = labels;
    }

    public PlacedPod? Find(in ObjectKey pod) => _placed.GetValueOrDefault(pod);

    /// <summary>The pods on a node, unsorted.</summary>
    public IReadOnlyList<PlacedPod> PodsOn(string node) => _byNode.GetValueOrDefault(node) ?? [];

    /// <summary>True if any node has a pod with a lower priority.</summary>
    public bool AnyBelow(int priority) => _priorities.Count > 0 && _priorities.First().Key < priority;

    /// <summary>The reservation of a waiting pod.</summary>
    public PlacedPod? FindReserved(in ObjectKey pod) => _reservations.Find(pod);

    /// <summary>True if resources on the node are reserved for any pod.</summary>
    public bool IsReserved(string node) => _reservations.On(node).Count > 0;

    /// <summary>
    /// Reserves resources on a node for a pod that waits until others have ended. Replaces an
    /// earlier reservation.
    /// </summary>
    public void Reserve(PlacedPod pod)
    {
        Release(pod.Key);
        _reservations.Add(pod);
        ShowReserved(pod.Node);
    }

    /// <summary>
    /// Removes the reservation of a pod. Returns the node with the freed resources, or null.
    /// </summary>
    public string? Release(in ObjectKey pod)
    {
        if (_reservations.Remove(pod) is not { } node) return null;
        ShowReserved(node);
        return node;
    }

    public bool TryFindSlot(string node, out int slot) => _slots.TryGetValue(node, out slot);

    public void Upsert(Stored<Node> node, Revision epoch)
    {
        if (!_slots.TryGetValue(node.Key.Name, out int slot))
        {
            slot = NewSlot();
            _slots[node.Key.Name] = slot;
        }
        var row = new Row(node) { Epoch = epoch, Taints = TaintsOf(node.Value) };
        if (_rows[slot] is not { } old || !old.Node.Value.Metadata.Labels.Equals(node.Value.Metadata.Labels)
            || !old.Taints.SequenceEqual(row.Taints) || old.Node.Value.Spec.Unschedulable != node.Value.Spec.Unschedulable
            || !old.Node.Value.Status.DeclaredFeatures.SequenceEqual(node.Value.Status.DeclaredFeatures)
            || old.Node.Value.Status.NodeInfo.KubeletVersion != node.Value.Status.NodeInfo.KubeletVersion
            || old.Node.Value.Status.NodeInfo.ContainerRuntimeVersion != node.Value.Status.NodeInfo.ContainerRuntimeVersion)
        {
            ShowLabels(slot, node.Value.Metadata.Labels);
        }
        _rows[slot] = row;
        var offered = node.Value.Status.Allocatable.IsEmpty ? node.Value.Status.Capacity : node.Value.Status.Allocatable;
        foreach (var (name, amount) in offered) row.FreeExtended[name] = amount.Value;
        row.MilliCpu = offered.TryGetValue("cpu", out var cpu) ? cpu.MilliValue : 0;
        row.MemoryBytes = offered.TryGetValue("memory", out var memory) ? memory.Value : 0;
        _freeMilliCpu[slot] = row.MilliCpu;
        _freeMemory[slot] = row.MemoryBytes;
        // A node that does not report these resources has no limit for them.
        _freeEphemeral[slot] = offered.TryGetValue("ephemeral-storage", out var ephemeral) ? ephemeral.Value : long.MaxValue / 2;
        _freePods[slot] = offered.TryGetValue("pods", out var pods) ? pods.Value : 110;
        foreach (var pod in PodsOn(node.Key.Name)) Weigh(slot, pod, +1);
        row.Reserved = _reservations.On(row.Name);
        Note(slot);
    }

    public void Remove(string node)
    {
        if (!_slots.Remove(node, out int slot)) return;
        _rows[slot] = null;
        _free.Push(slot);
        ShowLabels(slot, StringMap.Empty);
        Note(slot);
    }

    /// <summary>
    /// Adds a pod to a node, which may still be unknown. Replaces an earlier assumption about the
    /// pod.
    /// </summary>
    public void Place(PlacedPod pod)
    {
        Unplace(pod.Key);
        _placed[pod.Key] = pod;
        _placements.Add((pod, +1));
        if (!_byNode.TryGetValue(pod.Node, out var pods)) _byNode[pod.Node] = pods = [];
        pods.Add(pod);
        _priorities[pod.Shape.Priority] = _priorities.GetValueOrDefault(pod.Shape.Priority) + 1;
        if (_slots.TryGetValue(pod.Node, out int slot)) Weigh(slot, pod, +1);
    }

    /// <summary>Updates a pod whose node and resources have not changed.</summary>
    public void Update(PlacedPod pod)
    {
        var pods = _byNode[pod.Node];
        var known = _placed[pod.Key];
        Invariant.Check(known.Node == pod.Node && ReferenceEquals(known.Shape, pod.Shape), $"{pod.Key} moved");
        pods[pods.FindIndex(other => ReferenceEquals(other, known))] = pod;
        _placed[pod.Key] = pod;
        if (known.IsEnding == pod.IsEnding) return;
        _placements.Add((known, -1));
        _placements.Add((pod, +1));
    }

    /// <summary>Removes a pod from its node. Returns the node with the freed resources, or null.</summary>
    public string? Unplace(in ObjectKey key)
    {
        if (!_placed.Remove(key, out var pod)) return null;
        _placements.Add((pod, -1));
        var pods = _byNode[pod.Node];
        int at = pods.FindIndex(other => ReferenceEquals(other, pod));
        pods[at] = pods[^1];
        pods.RemoveAt(pods.Count - 1);
        if (pods.Count == 0) _byNode.Remove(pod.Node);
        if (--_priorities[pod.Shape.Priority] == 0) _priorities.Remove(pod.Shape.Priority);
        if (_slots.TryGetValue(pod.Node, out int slot)) Weigh(slot, pod, -1);
        return pod.Node;
    }

    private void ShowReserved(string node)
    {
        if (!_slots.TryGetValue(node, out int slot)) return;
        _rows[slot]!.Reserved = _reservations.On(node);
        Note(slot);
    }

    private void Weigh(int slot, PlacedPod pod, int sign)
    {
        Note(slot);
        var row = _rows[slot]!;
        var shape = pod.Shape;
        _freeMilliCpu[slot] -= sign * shape.MilliCpu;
        _freeMemory[slot] -= sign * shape.MemoryBytes;
        _freeEphemeral[slot] -= sign * shape.EphemeralBytes;
        _freePods[slot] -= sign;
        if (shape.Owner.Length > 0) row.Owners[shape.Owner] = row.Owners.GetValueOrDefault(shape.Owner) + sign;
        foreach (var (name, amount) in shape.Extended) row.FreeExtended[name] = row.FreeExtended.GetValueOrDefault(name) - sign * amount;
        if (sign > 0)
        {
            foreach (var port in shape.HostPorts) row.Ports.Add((pod.Key, port));
        }
        else if (shape.HostPorts.Count > 0)
        {
            var key = pod.Key;
            row.Ports.RemoveAll(entry => entry.Pod == key);
        }
    }

    private void Note(int slot) => _changed.Add(slot);

    private void ShowLabels(int slot, StringMap labels)
    {
        LabelVersion++;
        foreach (var (topologyKey, domains) in _domains) domains.Set(slot, labels.Get(topologyKey));
    }

    private static IReadOnlyList<Taint> TaintsOf(Node node)
    {
        bool ready = NodeTaints.ReadyStatus(node) == ConditionStatus.True;
        var taints = node.Spec.Taints.Where(taint => taint.Key != NodeTaints.Unschedulable);
        if (ready || node.Spec.Taints.Any(taint => taint.Key is NodeTaints.NotReady or NodeTaints.Unreachable)) return [.. taints];
        return [.. taints, new Taint { Key = NodeTaints.NotReady, Effect = TaintEffect.NoSchedule }];
    }

    private int NewSlot()
    {
        if (_free.TryPop(out int slot)) return slot;
        if (SlotCount == _rows.Length)
        {
            int size = Math.Max(16, _rows.Length * 2);
            Array.Resize(ref _rows, size);
            Array.Resize(ref _freeMilliCpu, size);
            Array.Resize(ref _freeMemory, size);
            Array.Resize(ref _freeEphemeral, size);
            Array.Resize(ref _freePods, size);
        }
        return SlotCount++;
    }
}
