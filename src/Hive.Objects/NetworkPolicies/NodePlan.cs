using System.Collections.Immutable;

namespace Hive.Objects;

/// <summary>Collects the <see cref="NodePolicies"/> of one node.</summary>
internal sealed class NodePlan
{
    /// <summary>The ids of rules, by the UID of the pod.</summary>
    private readonly Dictionary<string, List<string>> _ingress = [], _egress = [];

    /// <summary>The UIDs of pods with a policy that lets the proxy of their own node in.</summary>
    private readonly HashSet<string> _openToOwnProxy = [];

    public SortedDictionary<string, PolicyRules> Rules { get; } = new(StringComparer.Ordinal);

    public SortedDictionary<string, PeerGroup> Groups { get; } = new(StringComparer.Ordinal);

    public PolicyShares Shares { get; } = new();

    /// <summary>Returns the id of the rules, or null if the policy has exceeded its share while they were made.</summary>
    public string? Add(CompiledPolicy policy, PolicyRules rules)
    {
        if (Shares.IsRefused(policy)) return null;
        Rules.Add(rules.Id, rules with { Owner = policy.Owner });
        return rules.Id;
    }

    /// <param name="rules">Null restricts the pod, and allows nothing further.</param>
    public void RestrictIngress(Pod pod, CompiledPolicy policy, string? rules)
    {
        Restrict(_ingress, pod, rules);
        if (!policy.BindsIngress) _openToOwnProxy.Add(UidOnNode(pod));
    }

    /// <inheritdoc cref="RestrictIngress"/>
    public void RestrictEgress(Pod pod, string? rules) => Restrict(_egress, pod, rules);

    public NodePolicies Finish()
    {
        IEnumerable<PodPolicies> pods = _ingress.Keys.Union(_egress.Keys).Order(StringComparer.Ordinal).Select(PoliciesOf);
        HashSet<string> used = [.. Rules.Values.SelectMany(rules => rules.Allowed).SelectMany(allowed => allowed.Groups)];
        return new NodePolicies([.. pods], [.. Rules.Values], [.. Groups.Values.Where(group => used.Contains(group.Id))])
        {
            Refused = Shares.Refused.Any() ? [.. Shares.Refused] : null,
        };
    }

    private PodPolicies PoliciesOf(string uid) => new(uid, RulesOf(_ingress, uid), RulesOf(_egress, uid))
    {
        BindsOwnProxy = _ingress.ContainsKey(uid) && !_openToOwnProxy.Contains(uid),
    };

    private static ImmutableArray<string>? RulesOf(Dictionary<string, List<string>> direction, string uid) =>
        direction.GetValueOrDefault(uid)?.ToImmutableArray();

    private static void Restrict(Dictionary<string, List<string>> direction, Pod pod, string? rules)
    {
        string uid = UidOnNode(pod);
        direction.TryAdd(uid, []);
        if (rules is not null) direction[uid].Add(rules);
    }

    private static string UidOnNode(Pod pod)
    {
        // Any user can write the annotation. It must not lead a policy to a pod that has a UID from the queens.
        string? mirrored = pod.Metadata.Annotations.Get(MirrorPod.Annotation);
        return mirrored is null || Guid.TryParseExact(mirrored, "D", out _) ? pod.Metadata.Uid : mirrored;
    }
}
