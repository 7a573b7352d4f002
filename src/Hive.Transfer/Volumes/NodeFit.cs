using Hive.Objects;

namespace Hive.Transfer.Volumes;

/// <summary>Tells whether a node can take a volume. Free processors and memory do not count, because they change.</summary>
internal static class NodeFit
{
    /// <summary>Why the volume's pods could not run there. Null if they can.</summary>
    public static string? Obstacle(Node node, IEnumerable<Pod> pods)
    {
        if (!NodeReadiness.IsReady(node)) return $"{node.Name} is not Ready";
        if (node.Spec.Unschedulable) return $"{node.Name} is cordoned";
        foreach (Pod pod in pods)
        {
            if (!NodeSelection.HasLabels(node, pod.Spec.NodeSelector)
                || !NodeSelection.Matches(node, pod.Spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution))
            {
                return $"the node selector or affinity of the pod {pod.Name} excludes {node.Name}";
            }
            if (node.Spec.Taints.FirstOrDefault(taint => Excludes(taint, pod)) is { } taint)
            {
                return $"the pod {pod.Name} does not tolerate the taint {taint.Key} of {node.Name}";
            }
        }
        return null;
    }

    private static bool Excludes(Taint taint, Pod pod) =>
        taint.Effect != TaintEffect.PreferNoSchedule && !pod.Spec.Tolerations.Any(toleration => TaintMatch.Tolerates(toleration, taint));
}
