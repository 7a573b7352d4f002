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
