namespace Hive.Operations;

/// <summary>Tells whether a node can take a volume. Free processors and memory do not count, because they change.</summary>
public static class NodeFit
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

    /// <exception cref="OperationRefusal">The pods could not run there.</exception>
    public static void Demand(Node node, IEnumerable<Pod> pods)
    {
        if (Obstacle(node, pods) is { } obstacle) throw new OperationRefusal($"{obstacle}; change that, or choose another node");
    }

    /// <summary>The volumes of a namespace are spread, because the pods of a StatefulSet often must not share a node.</summary>
    /// <param name="preferred">Is chosen if it suits the claim's pods.</param>
    public static string Choose(Facts facts, PersistentVolumeClaim claim, string? preferred = null)
    {
        Pod[] pods = facts.UsersOf(claim);
        string[] companions = [.. pods.SelectMany(PodClaims.Of)];
        ILookup<string?, ObjectReference?> claims = facts.List<PersistentVolume>()
            .Where(LocalStorage.Owns)
            .ToLookup(LocalStorage.NodeOf, volume => volume.Spec.ClaimRef);
        bool needsStandby = StorageClasses.Of(claim) == StandbyStorage.ClassName;

        bool IsNeighbour(ObjectReference? held) => held?.Namespace == claim.Namespace;
        bool IsCompanion(ObjectReference? held) => IsNeighbour(held) && companions.Contains(held!.Name);
        bool Suits(Node node) => Obstacle(node, pods) is null
            && pods.All(pod => pod.Spec.NodeName.Length == 0 || pod.Spec.NodeName == node.Name)
            && !(needsStandby && node.Metadata.Annotations.ContainsKey(StandbyStorage.NodeProblem));

        // All volumes of one pod must be on one node.
        Node? best = facts.List<Node>()
            .Where(Suits)
            .OrderByDescending(node => node.Name == preferred)
            .ThenByDescending(node => claims[node.Name].Count(IsCompanion))
            .ThenBy(node => node.Spec.Taints.Count)
            .ThenBy(node => claims[node.Name].Count(IsNeighbour))
            .ThenBy(node => claims[node.Name].Count())
            .FirstOrDefault();
        return best?.Name ?? throw new OperationRefusal($"no node is Ready and suits the pods of {claim.Name}; choose one with --node");
    }

    private static bool Excludes(Taint taint, Pod pod) =>
        taint.Effect != TaintEffect.PreferNoSchedule && !pod.Spec.Tolerations.Any(toleration => TaintMatch.Tolerates(toleration, taint));
}
