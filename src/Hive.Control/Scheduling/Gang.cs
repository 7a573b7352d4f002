using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>The pods of a PodGroup, which are started together or not at all.</summary>
/// <param name="Least">Minimum number of pods that must start together.</param>
/// <param name="Placed">Number of pods that have a node or have succeeded.</param>
/// <param name="Waiting">Pods without a node, in the order in which they are scheduled.</param>
internal sealed record Gang(string Name, int Least, int Placed, IReadOnlyList<Stored<Pod>> Waiting)
{
    /// <summary>Label with the name of a pod's group.</summary>
    public const string Label = "scheduling.x-k8s.io/pod-group";

    /// <summary>
    /// Maximum number of pods bound in one transaction. With their events, they must fit into one
    /// proposal.
    /// </summary>
    public const int MaxTogether = 128;

    /// <summary>Number of pods that must be bound in one transaction.</summary>
    public int Missing => Least - Placed;

    /// <summary>Name of the pod's group. Empty if it has none.</summary>
    public static string NameOf(Pod pod) => pod.Metadata.Labels.Get(Label) ?? "";

    /// <summary>Null if the group does not exist.</summary>
    /// <param name="isPlaced">Returns true for pods that have a node, even if the view does not
    /// show it yet.</param>
    public static Gang? Of(IView view, string ns, string name, Func<Stored<Pod>, bool> isPlaced, Func<Pod, bool> isWaiting)
    {
        if (view.Find<PodGroup>(ns, name) is not { } group) return null;
        int placed = 0;
        var waiting = new List<Stored<Pod>>();
        foreach (var pod in view.Matching<Pod>(ns, Selector.Of(StringMap.Of((Label, name)))))
        {
            if (pod.Value.Status.Phase == PodPhase.Succeeded || (isPlaced(pod) && PodStatuses.IsActive(pod.Value))) placed++;
            else if (isWaiting(pod.Value) && pod.Value.Spec.SchedulingGates.Count == 0) waiting.Add(pod);
        }
        waiting.Sort(SchedulerController.Order);
        return new Gang(name, group.Value.Spec.MinMember ?? 1, placed, waiting);
    }
}
