using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>Finds nodes for pods on one view.</summary>
internal sealed class NodeChoice(SchedulerCache cache, IView view)
{
    /// <summary>Null: a volume of the pod is not there yet.</summary>
    /// <param name="taken">Volumes that the same decision gives to other pods.</param>
    public PodShape? ShapeOf(Stored<Pod> pod, out string missing, IReadOnlySet<ObjectKey>? taken = null)
    {
        var (volumes, problem) = pod.Value.Spec.Volumes.Any(volume => PodClaims.NameOf("", volume) is not null)
            ? new VolumePlacement(view, cache.Columns, IsPlaced, taken).Of(pod.Value)
            : (null, "");
        if (pod.Value.Spec.ResourceClaims.Count > 0) problem = PodDeviceClaims.NotAllocated;
        missing = problem.Length == 0 ? "" : $"0/{cache.Columns.Count} nodes are available: {problem}.";
        return problem.Length == 0 ? cache.Parked.ShapeOf(pod.Value).With(volumes) : null;
    }

    /// <summary>The best node for the pod; null when none takes it.</summary>
    /// <param name="others">Where the shape's rules about other pods stand; null when there are none.</param>
    public NodeColumns.Row? Best(Stored<Pod> pod, PodShape shape, out PodTopology? others)
    {
        others = cache.TopologyOf(shape);
        int best = cache.Scans.Of(cache.Columns, shape).Best(pod.Uid, view.At, others);
        return best < 0 ? null : cache.Columns.At(best);
    }

    /// <summary>The node that the pod's status names, if it takes the pod now.</summary>
    public NodeColumns.Row? Nominated(Stored<Pod> pod, PodShape shape)
    {
        string node = pod.Value.Status.NominatedNodeName;
        if (node.Length == 0 || !cache.Columns.TryFindSlot(node, out int slot)
            || cache.Columns.At(slot) is not { } row || row.Epoch > view.At)
        {
            return null;
        }
        return Feasibility.Judge(cache.Columns, slot, shape, cache.TopologyOf(shape)) == Verdict.Fits ? row : null;
    }

    public bool IsPlaced(Stored<Pod> pod) => pod.Value.Spec.NodeName.Length > 0 || cache.Columns.Find(pod.Key) is not null;
}
