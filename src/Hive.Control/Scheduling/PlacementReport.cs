using System.Text.Json.Serialization;
using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>The scheduler's verdict about one node for one pod.</summary>
/// <param name="Reasons">Why the node cannot run the pod. Empty if it can.</param>
/// <param name="Score">The node's score. Zero if it cannot run the pod.</param>
public sealed record NodeVerdict(
    [property: JsonPropertyName("name")] string Node, [property: JsonPropertyOrder(1)] IReadOnlyList<string> Reasons, long Score);

/// <param name="Ending">Pods that are ending or will be deleted to make space.</param>
public sealed record DisplacementReport(string Node, IReadOnlyList<ObjectKey> Ending);

/// <param name="Best">The chosen node. Empty if none fits.</param>
/// <param name="Room">If no node fits now: the node on which the pod starts after pods with lower
/// priority have ended. Null if none are preempted.</param>
public sealed record PlacementReport(string Best, IReadOnlyList<NodeVerdict> Nodes, DisplacementReport? Room)
{
    private const string VolumeElsewhere = "a volume of the pod is on another node";

    /// <summary>
    /// Repeats the scheduler's decision for a pod on this view, and reports the verdict for each
    /// node. The pod itself is ignored, so the report also explains the node of a running pod.
    /// </summary>
    /// <param name="assumed">Pods that the scheduler placed in the same run before this one, and
    /// that the view does not show yet.</param>
    public static PlacementReport Of(IView view, Pod pod, IReadOnlyCollection<Stored<Pod>> assumed)
    {
        var survey = new PlacementSurvey(view, view.All<Pod>().Concat(assumed).Where(other => other.Uid != pod.Metadata.Uid));
        var nodes = survey.Nodes;
        var (shape, others) = survey.RulesOf(pod, new VolumePlacement(view, nodes, static _ => false).Of(pod).Rules);
        var best = Placement.Best(nodes, pod.Metadata.Uid, shape, others, view.At);
        var zones = Placement.ZonesOf(nodes, shape);
        var pulls = Placement.PullsOf(nodes, shape, others, view.At);
        var verdicts = new List<NodeVerdict>();
        for (var slot = 0; slot < nodes.SlotCount; slot++)
        {
            if (nodes.At(slot) is not { } row) continue;
            var verdict = Feasibility.Judge(nodes, slot, shape, others);
            var score = verdict == Verdict.Fits ? Placement.Score(nodes, slot, shape, others, zones, pulls) : 0;
            bool lacksVolume = verdict == Verdict.VolumeElsewhere;
            string[] reasons = lacksVolume ? [VolumeElsewhere] : [.. FilterSummary.Reasons(nodes, slot, shape, verdict)];
            verdicts.Add(new NodeVerdict(row.Name, reasons, score));
        }
        verdicts.Sort(static (left, right) => string.CompareOrdinal(left.Node, right.Node));
        return new PlacementReport(best < 0 ? "" : nodes.At(best)!.Name, verdicts,
            best < 0 ? RoomFor(view, pod, nodes, shape, others) : null);
    }

    private static DisplacementReport? RoomFor(IView view, Pod pod, NodeColumns nodes, PodShape shape, PodTopology? others)
    {
        if (Preemption.Of(pod, nodes, shape, others, new DisruptionBudgets(view), view.At) is not { } found) return null;
        var ending = nodes.PodsOn(found.Node.Name)
            .Where(other => other.IsEnding && other.Shape.Priority < shape.Priority).Concat(found.Victims);
        return new DisplacementReport(found.Node.Name, [.. ending.Select(other => other.Key).Order()]);
    }
}
