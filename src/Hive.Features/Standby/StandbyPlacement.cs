using Hive.Control.Scheduling;
using Hive.Objects;
using Hive.Standby;

namespace Hive.Features.Standby;

/// <summary>Asks the scheduler's filters on which nodes the pods of a group of volumes could run, at one revision.</summary>
internal sealed class StandbyPlacement(StandbyCluster cluster)
{
    /// <summary>
    /// These depend on the other pods of a node. A required affinity to other pods is left out,
    /// because those pods may move together with the volume.
    /// </summary>
    private const Verdict Crowded = Verdict.Cpu | Verdict.Memory | Verdict.Ephemeral | Verdict.Pods | Verdict.Extended
        | Verdict.Port | Verdict.Spread | Verdict.AntiAffinity;

    /// <summary>By the lowest priority of the pods that take room.</summary>
    private readonly Dictionary<int, PlacementSurvey> _surveys = [];

    private PlacementSurvey EmptyNodes => field ??= PlacementSurvey.Of(cluster.Nodes.Values);

    /// <summary>True if the node can hold such volumes, and the selectors of the pods and of their other volumes allow it.</summary>
    public bool Suits(Node node, Pod[] pods) =>
        StandbyStorage.CanHold(node)
        && pods.All(pod => EmptyNodes.Selects(pod, node))
        && pods.SelectMany(cluster.OtherVolumesOf).All(selector => NodeSelection.Matches(node, selector));

    /// <summary>
    /// Says why a pod can run only on the primary. Returns null if its other volumes allow another node.
    /// A failover would not start such a pod, and would take only some of its claims back in time.
    /// </summary>
    public string? FindTie(Pod pod, string primary)
    {
        if (!cluster.Nodes.ContainsKey(primary)) return null;
        bool IsTie(NodeSelector selector) =>
            cluster.Nodes.Values.All(node => NodeSelection.Matches(node, selector) == (node.Name == primary));

        bool isTied = cluster.OtherVolumesOf(pod).Any(selector => selector is not null && IsTie(selector));
        return isTied ? $"the pod {pod.Name} also uses a volume that only {primary} has" : null;
    }

    /// <summary>True if the node works, and no cordon or taint keeps the pods away.</summary>
    public bool IsOpen(Node node, Pod[] pods)
    {
        bool isWorking = cluster.HasSession(node.Name) && NodeReadiness.IsReady(node);
        return isWorking && !node.Spec.Unschedulable && pods.All(pod => EmptyNodes.Tolerates(pod, node));
    }

    /// <summary>Returns the scheduler's reason for each node whose other pods leave no place for one of these.</summary>
    public Dictionary<string, string> FindLacks(Pod[] pods)
    {
        Dictionary<string, string> lacks = [];
        foreach (Pod pod in pods)
        {
            foreach ((string node, string reason) in SurveyFor(pod).FindRefusals(pod, leaving: pods, Crowded)) lacks.TryAdd(node, reason);
        }
        return lacks;
    }

    /// <summary>Pods that end, or that this pod would preempt, take no room.</summary>
    private PlacementSurvey SurveyFor(Pod pod)
    {
        int lowest = pod.Spec.PreemptionPolicy == "Never" ? int.MinValue : pod.Spec.Priority ?? 0;
        if (_surveys.TryGetValue(lowest, out PlacementSurvey? known)) return known;

        bool Stays(Pod other) => other.Metadata.DeletionTimestamp is null && (other.Spec.Priority ?? 0) >= lowest;
        return _surveys[lowest] = PlacementSurvey.Of([.. cluster.Nodes.Values, .. cluster.Namespaces, .. cluster.AllPods.Where(Stays)]);
    }
}
