using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>Runs the scheduler's filters on one state of a cluster, and places nothing.</summary>
public sealed class PlacementSurvey
{
    private readonly IView _view;
    private readonly ParkedPods _shapes = new();
    private bool _hasPodRules;

    /// <param name="pods">The pods that take room, or have some reserved.</param>
    internal PlacementSurvey(IView view, IEnumerable<Stored<Pod>> pods)
    {
        _view = view;
        foreach (Stored<Node> node in view.All<Node>()) Nodes.Upsert(node, Revision.Zero);
        foreach (Stored<Namespace> space in view.All<Namespace>()) Nodes.SetNamespace(space.Key.Name, space.Metadata.Labels);
        foreach (Stored<Pod> pod in pods) Add(pod.Key, pod.Value);
    }

    /// <summary>The kinds that the filters read.</summary>
    public static IReadOnlyList<KindDefinition> Kinds { get; } =
    [
        KindOf<Node>.Definition,
        KindOf<Namespace>.Definition,
        KindOf<Pod>.Definition,
        KindOf<PersistentVolumeClaim>.Definition,
        KindOf<PersistentVolume>.Definition,
        KindOf<StorageClass>.Definition,
        KindOf<CSIDriver>.Definition,
        KindOf<CSINode>.Definition,
        KindOf<CSIStorageCapacity>.Definition,
        KindOf<VolumeAttachment>.Definition,
    ];

    internal NodeColumns Nodes { get; } = new();

    /// <param name="objects">All objects of <see cref="Kinds"/>.</param>
    public static PlacementSurvey Of(IEnumerable<HiveObject> objects)
    {
        var view = new View(ClusterModel.Of(objects), default);
        return new PlacementSurvey(view, view.All<Pod>());
    }

    /// <summary>Finds what keeps a waiting pod from the nodes. Returns null if a node passes all filters.</summary>
    public PlacementObstacles? FindObstacles(Pod pod)
    {
        Invariant.Check(pod.Spec.NodeName.Length == 0);
        var volumes = new VolumePlacement(_view, Nodes, static other => other.Value.Spec.NodeName.Length > 0);
        (VolumeRules? rules, string problem) = volumes.Of(pod);
        if (problem.Length > 0) return new PlacementObstacles(Verdict.Fits, [], problem);
        (PodShape shape, PodTopology? others) = RulesOf(pod, rules);
        FilterSummary summary = Placement.Explain(Nodes, shape, others);
        return summary.AnyFits ? null : summary.ToObstacles();
    }

    /// <summary>True if the pod's node selector and node affinity allow the node.</summary>
    public bool Selects(Pod pod, Node node) => NodeMatching.Matches(node, _shapes.ShapeOf(pod));

    /// <summary>True if the pod tolerates the taints of a node of this survey.</summary>
    public bool Tolerates(Pod pod, Node node) =>
        Nodes.TryFindSlot(node.Name, out int slot) && Feasibility.FirstUntolerated(Nodes.At(slot)!, _shapes.ShapeOf(pod)) is null;

    /// <summary>Finds the nodes that would refuse a successor of the pod, with their reasons. The pod's volumes do not count.</summary>
    /// <param name="leaving">The pods that end before the successor comes.</param>
    /// <param name="counted">Other refusals are left out.</param>
    public Dictionary<string, string> FindRefusals(Pod pod, IEnumerable<Pod> leaving, Verdict counted)
    {
        PlacedPod[] removed = [.. leaving.Select(one => Nodes.Find(KeyOf(one))).OfType<PlacedPod>()];
        foreach (PlacedPod one in removed) Nodes.Unplace(one.Key);

        (PodShape shape, PodTopology? others) = RulesOf(pod, volumes: null);
        Dictionary<string, string> refusals = [];
        for (int slot = 0; slot < Nodes.SlotCount; slot++)
        {
            Verdict verdict = Feasibility.Judge(Nodes, slot, shape, others) & counted;
            if (verdict == Verdict.Fits) continue;
            refusals[Nodes.At(slot)!.Name] = string.Join(", ", FilterSummary.Reasons(Nodes, slot, shape, verdict));
        }

        foreach (PlacedPod one in removed) Nodes.Place(one);
        return refusals;
    }

    private static ObjectKey KeyOf(Pod pod) => new(Resources.Pods, pod.Namespace, pod.Name);

    internal (PodShape Shape, PodTopology? Others) RulesOf(Pod pod, VolumeRules? volumes)
    {
        PodShape shape = _shapes.ShapeOf(pod).With(volumes);
        return (shape, shape.LooksAtOtherPods || _hasPodRules ? PodTopology.Of(Nodes, shape) : null);
    }

    private void Add(ObjectKey key, Pod pod)
    {
        if (pod is { Spec.NodeName: "", Status.NominatedNodeName.Length: > 0 })
        {
            Nodes.Reserve(PlacedPod.Of(key, pod, _shapes.ShapeOf(pod), pod.Status.NominatedNodeName));
        }
        if (!PodRules.HoldsResources(pod)) return;
        var placed = PlacedPod.Of(key, pod, _shapes.ShapeOf(pod), pod.Spec.NodeName);
        Nodes.Place(placed);
        _hasPodRules |= placed.Shape.HasTerms;
    }
}
