namespace Hive.Diagnoses;

/// <summary>What the nodes have left for new pods. Unknown unless the caller may list all nodes and all pods.</summary>
internal sealed class FreeRoom(ClusterView cluster)
{
    private Dictionary<string, (string Node, Quantity Free)>? _most;
    private string? _firstNode;

    /// <summary>Also unknown if the pods of other namespaces would take more than half of the asking namespace's share.</summary>
    public (string Node, Quantity Free)? Most(string resource)
    {
        _most ??= cluster.Attempt(cluster.Budget.StepsLeft / 2, 0, Measure, out _) ?? [];
        if (_most.TryGetValue(resource, out (string, Quantity) known)) return known;
        return _firstNode is null ? null : (_firstNode, default(Quantity));
    }

    private Dictionary<string, (string Node, Quantity Free)> Measure()
    {
        Node[] nodes = [.. cluster.All<Node>().Where(node => !node.Spec.Unschedulable && NodeReadiness.IsReady(node))];
        if (nodes.Length == 0 || !cluster.MayList(KindOf<Pod>.Definition, "")) return [];
        Dictionary<(string Node, string Resource), Quantity> free = nodes
            .SelectMany(node => node.Status.Allocatable.Select(one => ((node.Name, one.Key), one.Value))).ToDictionary();
        foreach (Pod pod in cluster.Namespaces().SelectMany(space => space.All<Pod>()).Where(pod => !PodStatuses.HasEnded(pod)))
        {
            foreach ((string resource, Quantity asked) in PodResources.Requests(pod.Spec))
            {
                if (free.TryGetValue((pod.Spec.NodeName, resource), out Quantity left)) free[(pod.Spec.NodeName, resource)] = left - asked;
            }
        }
        _firstNode = nodes[0].Name;
        return free.GroupBy(one => one.Key.Resource).Select(same => same.MaxBy(one => one.Value))
            .ToDictionary(most => most.Key.Resource, most => (most.Key.Node, most.Value), StringComparer.Ordinal);
    }
}
