using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Hive.Objects;

/// <summary>
/// Resolves the cluster's network policies for each node. Pods in the host network are ignored,
/// both as selected pods and as peers, because their connections cannot be distinguished from those
/// of the node.
/// </summary>
public sealed class PolicyPlanner
{
    private const int LongestName = 100;
    private const int DnsPort = 53;
    private static readonly StringMap DnsLabels = StringMap.Of(("k8s-app", "kube-dns"));
    private static readonly ImmutableArray<(string Transport, string Name)> DnsPorts = [("tcp", "dns-tcp"), ("udp", "dns")];
    private readonly ILookup<string, CompiledPolicy> _policies;
    private readonly ImmutableSortedDictionary<string, StringMap> _namespaces;
    private readonly ImmutableSortedDictionary<string, Pod> _pods;
    private readonly ImmutableSortedDictionary<string, ImmutableSortedDictionary<string, Pod>> _byNode;
    private readonly IPAddress[] _dns;

    /// <summary>Groups that a node has needed. They are the same for all nodes.</summary>
    private readonly ConcurrentDictionary<string, PeerPods> _groups = new(StringComparer.Ordinal);

    /// <summary>The pods that have an address, by the names of their ports.</summary>
    private ILookup<string, Pod>? _byPortName;

    /// <param name="dns">The addresses of the cluster's DNS, for rules with address ranges.</param>
    public PolicyPlanner(
        IEnumerable<NetworkPolicy> policies, IEnumerable<Namespace> namespaces, IEnumerable<Pod> pods, params IPAddress[] dns)
    {
        _policies = policies.OrderBy(policy => policy.Metadata.CreationTimestamp).ThenBy(policy => policy.Name, StringComparer.Ordinal)
            .Select(policy => new CompiledPolicy(policy))
            .ToLookup(policy => policy.Namespace, StringComparer.Ordinal);
        _namespaces = namespaces.ToImmutableSortedDictionary(space => space.Metadata.Name, space => space.Metadata.Labels,
            StringComparer.Ordinal);
        _pods = pods.Where(IsConcerned).ToImmutableSortedDictionary(KeyOf, pod => pod, StringComparer.Ordinal);
        _byNode = _pods.GroupBy(pod => pod.Value.Spec.NodeName, StringComparer.Ordinal).ToImmutableSortedDictionary(node => node.Key,
            node => node.ToImmutableSortedDictionary(StringComparer.Ordinal), StringComparer.Ordinal);
        _dns = dns;
    }

    /// <summary>
    /// As <paramref name="before"/>, with other pods. Groups take in what changed, so the cost does not grow with the number of pods.
    /// </summary>
    private PolicyPlanner(PolicyPlanner before, IReadOnlyList<(string Key, Pod? Old, Pod? New)> changes)
    {
        (_policies, _namespaces, _dns) = (before._policies, before._namespaces, before._dns);
        var pods = before._pods.ToBuilder();
        var byNode = before._byNode.ToBuilder();
        foreach ((string key, Pod? old, Pod? changed) in changes)
        {
            if (old is not null) byNode[old.Spec.NodeName] = byNode[old.Spec.NodeName].Remove(key);
            if (changed is null)
            {
                pods.Remove(key);
                continue;
            }
            pods[key] = changed;
            byNode[changed.Spec.NodeName] = (byNode.TryGetValue(changed.Spec.NodeName,
                out var there) ? there : ImmutableSortedDictionary.Create<string, Pod>(StringComparer.Ordinal)).SetItem(key, changed);
        }
        (_pods, _byNode) = (pods.ToImmutable(), byNode.ToImmutable());
        foreach ((string id, PeerPods group) in before._groups) _groups[id] = group.With(changes);
    }

    /// <summary>The planner after changes of pods; this one when none of them bears on policies.</summary>
    /// <param name="changed">Pods by namespace and name, as <c>NAMESPACE/NAME</c>; null: there is none any more.</param>
    public PolicyPlanner With(IEnumerable<KeyValuePair<string, Pod?>> changed)
    {
        var changes = new List<(string, Pod?, Pod?)>();
        foreach ((string key, Pod? pod) in changed)
        {
            Pod? old = _pods.GetValueOrDefault(key), now = pod is not null && IsConcerned(pod) ? pod : null;
            if (old is null ? now is null : now is not null && IsSame(old, now)) continue;
            changes.Add((key, old, now));
        }
        return changes.Count == 0 ? this : new PolicyPlanner(this, changes);
    }

    /// <summary>
    /// The policies for one node. They contain only the rules for its own pods and the addresses in
    /// those rules.
    /// </summary>
    public NodePolicies For(string node)
    {
        var plan = new NodePlan();
        IEnumerable<Pod> pods = _byNode.TryGetValue(node, out var here) ? here.Values : [];
        foreach (IGrouping<string, Pod> space in pods.GroupBy(pod => pod.Metadata.Namespace))
        {
            // The older policies take their part of the share first.
            foreach (CompiledPolicy policy in _policies[space.Key])
            {
                foreach (Pod pod in space.Where(policy.Selects)) Restrict(pod, policy, plan);
            }
        }
        return plan.Finish();
    }

    private void Restrict(Pod pod, CompiledPolicy policy, NodePlan plan)
    {
        bool fits = plan.Shares.TrySpend(policy, 1);
        if (policy.ForIngress) plan.RestrictIngress(pod, policy, fits ? Ingress(policy, pod, plan) : null);
        if (policy.ForEgress) plan.RestrictEgress(pod, fits ? Egress(policy, plan) : null);
    }

    /// <summary>
    /// A named port is looked up in the pod itself, so pods with different numbers for the name get
    /// separate rules.
    /// </summary>
    private string? Ingress(CompiledPolicy policy, Pod pod, NodePlan plan)
    {
        var numbers = string.Join(',', policy.Ingress.SelectMany(rule => rule.NamedPorts).Distinct()
            .Select(named => $"{named.Transport}/{named.Name}={NumberOf(pod, named)}"));
        var id = IdOf("in", policy, numbers);
        if (plan.Rules.ContainsKey(id)) return id;
        long entries = policy.Ingress.Sum(rule => PolicyShares.EntriesOf(rule, rule.NumberedPorts.Length + rule.NamedPorts.Length));
        if (!plan.Shares.TrySpend(policy, entries)) return null;
        var allowed = ImmutableArray.CreateBuilder<Allowance>();
        foreach (var rule in policy.Ingress)
        {
            ImmutableArray<PortSpan> ports = [.. rule.NumberedPorts,
                .. rule.NamedPorts.Select(named => (named.Transport, Number: NumberOf(pod, named))).Where(p => p.Number > 0)
                    .Select(p => new PortSpan(p.Transport, p.Number, p.Number))];
            if (rule.HasPorts && ports.IsEmpty) continue;
            var peers = Allowance.Of(GroupsOf(policy, rule, null, plan),
                rule.IsForEverybody ? AddressBlock.Everywhere : rule.Blocks, ports);
            bool admitsIngress = IngressPeer.IsNamedBy(
                rule, policy.Namespace, space => _namespaces.TryGetValue(space, out var labels) ? labels : null);
            allowed.Add(peers with { AdmitsIngress = admitsIngress });
        }
        return plan.Add(policy, new PolicyRules(id, allowed.ToImmutable(), []));
    }

    /// <summary>
    /// A named port is looked up in each peer, so peers are grouped by their number for the name.
    /// </summary>
    private string? Egress(CompiledPolicy policy, NodePlan plan)
    {
        var id = IdOf("out", policy, "");
        if (plan.Rules.ContainsKey(id)) return id;
        if (!plan.Shares.TrySpend(policy, policy.Egress.Sum(rule => PolicyShares.EntriesOf(rule, rule.NumberedPorts.Length)))) return null;
        var allowed = ImmutableArray.CreateBuilder<Allowance>();
        foreach (var rule in policy.Egress)
        {
            if (!rule.HasPorts || !rule.NumberedPorts.IsEmpty)
            {
                allowed.Add(Allowance.Of(GroupsOf(policy, rule, null, plan),
                    rule.IsForEverybody ? AddressBlock.Everywhere : rule.Blocks, rule.NumberedPorts));
            }
            foreach (var named in rule.NamedPorts)
            {
                foreach (var number in NumbersOf(named, policy, rule))
                {
                    if (!plan.Shares.TrySpend(policy, PolicyShares.EntriesOf(rule, ports: 1))) return null;
                    var peers = GroupsOf(policy, rule, (named, number), plan);
                    if (!peers.IsEmpty) allowed.Add(new Allowance(peers, [], [new PortSpan(named.Transport, number, number)]));
                }
            }
        }
        return plan.Add(policy, new PolicyRules(id, allowed.ToImmutable(),
            [.. DnsPorts.Where(port => policy.Egress.Any(rule => AllowsDns(policy, rule, port))).Select(port => port.Transport)]));
    }

    /// <summary>
    /// In other clusters, pods with the label k8s-app=kube-dns in kube-system answer DNS on port
    /// 53. A rule that would allow those pods allows Hive's DNS too.
    /// </summary>
    private bool AllowsDns(CompiledPolicy policy, CompiledRule rule, (string Transport, string Name) port)
    {
        if (rule.HasPorts && !rule.NamedPorts.Contains(port)
            && !rule.NumberedPorts.Any(span => span.Transport == port.Transport && span.First <= DnsPort && span.Last >= DnsPort))
        {
            return false;
        }
        return rule.IsForEverybody || rule.Blocks.Any(block => _dns.Any(block.Contains))
            || rule.Selectors.Any(selector => Matches(_namespaces, policy, selector, "kube-system", DnsLabels));
    }

    /// <param name="having">If set, only peers that have this number for this named port. Pods
    /// inside address ranges are then listed as groups.</param>
    private ImmutableArray<string> GroupsOf(
        CompiledPolicy policy, CompiledRule rule, ((string Transport, string Name) Port, int Number)? having,
        NodePlan plan)
    {
        var found = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var selector in rule.Selectors)
        {
            found.Add(Group(policy,
                $"{(selector.Namespaces is null ? "=" + policy.Namespace : selector.Namespaces)}|{selector.Pods}",
                Selected(_namespaces, policy, selector), having, plan));
        }
        if (having is null) return [.. found];
        foreach (var block in rule.IsForEverybody ? AddressBlock.Everywhere : rule.Blocks)
        {
            found.Add(Group(policy, $"{block.Cidr}|{string.Join(',', block.Except)}", InBlock(block), having, plan));
        }
        return [.. found];
    }

    private string Group(
        CompiledPolicy policy, string meaning, Func<Pod, IPAddress, bool> isPeer,
        ((string Transport, string Name) Port, int Number)? having, NodePlan plan)
    {
        var id = "peers/" + Hash($"{meaning}|{having}");
        if (plan.Groups.ContainsKey(id) || !plan.Shares.TrySpend(policy, PolicyShares.EntriesOfSet)) return id;
        PeerGroup group = _groups.GetOrAdd(id, _ => PeerPods.Of(id, _pods, having is { } port ? Having(port, isPeer) : isPeer)).Peers;
        if (plan.Shares.TrySpend(policy, group.Addresses.Length)) plan.Groups.Add(id, group);
        return id;
    }

    /// <summary>Only possible peers count, so that the ports of other pods cannot use up the policy's share.</summary>
    private IEnumerable<int> NumbersOf((string Transport, string Name) named, CompiledPolicy policy, CompiledRule rule)
    {
        _byPortName ??= _pods.Values.Where(pod => pod.Status.PodIP.Length > 0)
            .SelectMany(pod => pod.Spec.Containers.SelectMany(container => container.Ports), (pod, port) => (Pod: pod, port.Name))
            .ToLookup(one => one.Name, one => one.Pod, StringComparer.Ordinal);
        bool MayBePeer(Pod pod) => rule.IsForEverybody || !rule.Blocks.IsEmpty
            || rule.Selectors.Any(selector => Matches(_namespaces, policy, selector, pod.Metadata.Namespace, pod.Metadata.Labels));
        return _byPortName[named.Name].Where(MayBePeer).Select(pod => NumberOf(pod, named)).Where(number => number > 0).Distinct().Order();
    }

    private static string KeyOf(Pod pod) => $"{pod.Metadata.Namespace}/{pod.Metadata.Name}";

    private static bool IsConcerned(Pod pod) =>
        !pod.Spec.HostNetwork && pod.Spec.NodeName.Length > 0 && !PodStatuses.HasEnded(pod);

    /// <summary>Whether all that policies look at is the same. The ports of a pod never change.</summary>
    private static bool IsSame(Pod one, Pod other) =>
        one.Metadata.Uid == other.Metadata.Uid && one.Status.PodIP == other.Status.PodIP
            && one.Status.PodIPs.SequenceEqual(other.Status.PodIPs) && one.Spec.NodeName == other.Spec.NodeName
            && one.Metadata.Labels.Equals(other.Metadata.Labels);

    // Groups outlive the planner that made them. Their questions are made by static methods, so that none keeps a planner with all its
    // pods.
    private static Func<Pod, IPAddress, bool> Selected(ImmutableSortedDictionary<string, StringMap> namespaces, CompiledPolicy policy,
        (LabelQuery? Namespaces, LabelQuery Pods) selector) =>
        (pod, _) => Matches(namespaces, policy, selector, pod.Metadata.Namespace, pod.Metadata.Labels);

    private static Func<Pod, IPAddress, bool> InBlock(AddressBlock block) => (_, address) => block.Contains(address);

    private static Func<Pod, IPAddress, bool> Having(((string Transport, string Name) Port, int Number) port, Func<Pod, IPAddress,
        bool> isPeer) =>
        (pod, address) => NumberOf(pod, port.Port) == port.Number && isPeer(pod, address);

    private static bool Matches(
        ImmutableSortedDictionary<string, StringMap> namespaces, CompiledPolicy policy, (LabelQuery? Namespaces,
            LabelQuery Pods) selector, string space, StringMap labels)
    {
        var isInNamespace = selector.Namespaces is null
            ? space == policy.Namespace
            : namespaces.TryGetValue(space, out var spaceLabels) && selector.Namespaces.Matches(spaceLabels);
        return isInNamespace && selector.Pods.Matches(labels);
    }

    /// <summary>The number of the pod's port with this name; 0 if it has none.</summary>
    private static int NumberOf(Pod pod, (string Transport, string Name) named) =>
        pod.Spec.Containers.SelectMany(container => container.Ports)
            .FirstOrDefault(port => port.Name == named.Name && CompiledRule.TransportOf(port.Protocol) == named.Transport)?.Port ?? 0;

    private static string IdOf(string direction, CompiledPolicy policy, string variant)
    {
        var isLong = policy.Name.Length > LongestName;
        var name = $"{direction}/{policy.Namespace}/{(isLong ? policy.Name[..LongestName] : policy.Name)}";
        return isLong || variant.Length > 0 ? $"{name}/{Hash(policy.Name + "|" + variant)}" : name;
    }

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..16];
}
