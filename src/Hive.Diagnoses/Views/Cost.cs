namespace Hive.Diagnoses;

/// <summary>The steps of one look at an object. They grow with the lists in it that rules go through.</summary>
internal static class Cost
{
    /// <summary>The steps for making a finding, or for applying all rules to one object.</summary>
    public const int Examination = 50;

    public static long Of(HiveObject value) => 1 + value.Metadata.Labels.Count + value.Metadata.OwnerReferences.Count + value switch
    {
        Pod pod => pod.Spec.Volumes.Count + Of(pod.Spec.Containers) + Of(pod.Spec.InitContainers),
        Service service => service.Spec.Selector.Count + service.Spec.Ports.Count,
        Ingress ingress => IngressLimits.PathsOf(ingress).Sum(path => (long)Examination + path.Length),
        NetworkPolicy policy => Of(policy.Spec.PodSelector) + OfRules(policy, isIngress: true) + OfRules(policy, isIngress: false),
        _ => 0,
    };

    public static long Of(LabelSelector? selector) =>
        selector is null ? 0 : selector.MatchLabels.Count + selector.MatchExpressions.Sum(one => 1L + one.Values.Count);

    /// <summary>The steps for matching a pod against one node.</summary>
    public static long OfPlacing(PodSpec spec)
    {
        var terms = spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms ?? [];
        return 1 + spec.NodeSelector.Count
            + terms.Sum(term => 1 + term.MatchExpressions.Concat(term.MatchFields).Sum(one => 1L + one.Values.Count));
    }

    /// <summary>The steps for matching a pod's required rules against one other pod.</summary>
    public static long OfNeighbours(PodSpec spec)
    {
        var near = spec.Affinity?.PodAffinity?.RequiredDuringSchedulingIgnoredDuringExecution ?? [];
        var apart = spec.Affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution ?? [];
        return near.Concat(apart).Sum(term => 1 + Of(term.LabelSelector))
            + spec.TopologySpreadConstraints.Sum(rule => 1 + Of(rule.LabelSelector));
    }

    /// <summary>The steps for comparing the spelling of two names.</summary>
    public static long OfSpelling(string name) => 1 + (name.Length * 2);

    public static long BytesOf(Finding finding) => finding.Cause.Length + finding.Remedy.Length + finding.Key.Length
        + finding.Would.Length + finding.Evidence.Sum(line => (long)line.Length);

    private static long Of(IReadOnlyList<Container> containers)
    {
        long steps = 0;
        for (int at = 0; at < containers.Count; at++) steps += 1 + containers[at].Ports.Count;
        return steps;
    }

    private static long OfRules(NetworkPolicy policy, bool isIngress) => PolicyText.RulesOf(policy, isIngress).Sum(rule =>
        (1 + rule.Ports.Count) * (1 + rule.Peers.Sum(peer =>
            1 + Of(peer.PodSelector) + Of(peer.NamespaceSelector) + (peer.IpBlock?.Except.Count ?? 0))));
}
