using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>Checks the node selector and the node affinity of a pod.</summary>
public static class NodeMatching
{
    public static bool Matches(Node node, PodShape shape) => NodeSelection.HasLabels(node, shape.NodeSelector)
        && NodeSelection.Matches(node, shape.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution);

    /// <summary>The weight of the preferred terms that the node matches, as a percentage of all.</summary>
    public static int Preference(Node node, PodShape shape)
    {
        int weight = 0, all = 0;
        foreach (var preferred in shape.Affinity?.NodeAffinity?.PreferredDuringSchedulingIgnoredDuringExecution ?? [])
        {
            if (NodeSelection.Matches(node, preferred.Preference)) weight += preferred.Weight;
            all += preferred.Weight;
        }
        return all <= 0 ? 0 : 100 * weight / all;
    }
}
