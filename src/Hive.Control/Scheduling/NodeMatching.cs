using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>Checks the node selector and the node affinity of a pod.</summary>
public static class NodeMatching
{
    public static bool Matches(Node node, PodShape shape) => NodeSelection.HasLabels(node, shape.NodeSelector)
        && NodeSelection.Matches(node, shape.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution);

    /// <summary>Total weight of the preferred terms that the node matches.</summary>
    public static int Preference(Node node, PodShape shape)
    {
        int weight = 0;
        foreach (var preferred in shape.Affinity?.NodeAffinity?.PreferredDuringSchedulingIgnoredDuringExecution ?? [])
        {
            if (NodeSelection.Matches(node, preferred.Preference)) weight += preferred.Weight;
        }
        return weight;
    }
}
