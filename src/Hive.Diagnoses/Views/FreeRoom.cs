namespace Hive.Diagnoses;

/// <summary>What the nodes have left for new pods. Unknown unless the caller may list all nodes and all pods.</summary>
internal sealed class FreeRoom(ClusterView cluster)
{
    private readonly Dictionary<string, (string Node, Quantity Free)?> _most = new(StringComparer.Ordinal);

    public (string Node, Quantity Free)? Most(string resource)
    {
        if (_most.TryGetValue(resource, out (string, Quantity)? known)) return known;
        Dictionary<string, Quantity> free = cluster.All<Node>().Where(node => !node.Spec.Unschedulable && NodeRule.IsReady(node))
            .ToDictionary(node => node.Name, node => node.Status.Allocatable.GetValueOrDefault(resource), StringComparer.Ordinal);
        if (free.Count == 0 || !cluster.MayList(KindOf<Pod>.Definition, "")) return _most[resource] = null;
        foreach (Pod pod in cluster.Namespaces().SelectMany(space => space.All<Pod>()))
        {
            if (PodStates.IsFinished(pod) || !free.ContainsKey(pod.Spec.NodeName)) continue;
            free[pod.Spec.NodeName] -= PodResources.Requests(pod.Spec).GetValueOrDefault(resource);
        }
        (string node, Quantity most) = free.MaxBy(pair => pair.Value);
        return _most[resource] = (node, most);
    }
}
