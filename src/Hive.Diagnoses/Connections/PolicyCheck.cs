using System.Collections.Immutable;
using System.Net;

namespace Hive.Diagnoses;

/// <summary>Asks the <see cref="PolicyPlanner"/> what a drone would enforce for a pod, and looks a connection up in that.</summary>
internal sealed class PolicyCheck
{
    private readonly PolicyPlanner _planner;
    private readonly WorkBudget _budget;

    /// <summary>The steps of one look at all policies.</summary>
    private readonly long _size;

    private readonly Dictionary<string, Pod> _pods = new(StringComparer.Ordinal);

    public PolicyCheck(ClusterView cluster, IReadOnlyList<NetworkPolicy> policies, string[] spaces, IEnumerable<Pod> pods, IPAddress dns)
    {
        foreach (Pod pod in pods.Where(pod => !_pods.ContainsKey(KeyOf(pod))))
        {
            // Each pod gets a node of its own, so that the plan for that node is about it alone. One without an address gets one.
            string address = pod.Status.PodIP.Length > 0 ? pod.Status.PodIP : $"2001:db8::{_pods.Count >> 16:x}:{_pods.Count & 0xFFFF:x}";
            _pods[KeyOf(pod)] = pod with { Spec = pod.Spec with { NodeName = KeyOf(pod) }, Status = pod.Status with { PodIP = address } };
        }
        (_budget, _size) = (cluster.Budget, policies.Sum(Cost.Of));
        // The planner cannot be stopped, so its matching of each peer with each pod is paid in advance.
        _budget.Spend(_size * (Cost.Examination + _pods.Count));
        IPAddress[] servers = DnsService.AddressesOf(cluster.KubeDns, dns);
        _planner = new PolicyPlanner(policies, spaces.Distinct().Select(name => cluster.Find<Namespace>("", name) ?? new Namespace
        {
            Metadata = new ObjectMeta { Name = name, Labels = StringMap.Of(("kubernetes.io/metadata.name", name)) },
        }), _pods.Values, servers);
    }

    public bool AdmitsAnybody(Pod target, string protocol, int port) => Allows(target, isIngress: true, protocol, port,
        (allowance, groups) => allowance.AdmitsIngress || BlocksOf(allowance).Any() || groups.Any(group => !group.Addresses.IsEmpty));

    /// <summary>True if the policies of <paramref name="own"/> allow a connection from or to a peer.</summary>
    public bool Allows(Pod own, bool isIngress, Pod peer, string protocol, int port)
    {
        string address = _pods[KeyOf(peer)].Status.PodIP;
        return Allows(own, isIngress, protocol, port, (allowance, groups) => groups.Any(group => group.Addresses.Contains(address))
            || (IPAddress.TryParse(address, out IPAddress? parsed) && BlocksOf(allowance).Any(block => block.Contains(parsed))));
    }

    public Entrance EntranceOf(Pod target, string protocol, int port)
    {
        _budget.Spend(_size * Cost.Of(target));
        if (RulesOf(_planner.For(KeyOf(target)), isIngress: true) is not { } rules) return new(true, AddressBlock.Everywhere);
        Allowance[] open = [.. rules.SelectMany(one => one.Allowed).Where(one => HasPort(one, protocol, port))];
        return new(open.Any(one => one.AdmitsIngress), [.. open.SelectMany(BlocksOf)]);
    }

    public bool AllowsDns(Pod pod) => RulesOf(_planner.For(KeyOf(pod)), isIngress: false)?.Any(rules => rules.Dns.Contains("udp")) ?? true;

    private bool Allows(Pod own, bool isIngress, string protocol, int port, Func<Allowance, IEnumerable<PeerGroup>, bool> hasPeer)
    {
        _budget.Spend(_size * Cost.Of(own));
        NodePolicies plan = _planner.For(KeyOf(own));
        Dictionary<string, PeerGroup> byId = plan.Groups.ToDictionary(group => group.Id, StringComparer.Ordinal);
        return RulesOf(plan, isIngress)?.SelectMany(rules => rules.Allowed).Any(allowance =>
            HasPort(allowance, protocol, port) && hasPeer(allowance, allowance.Groups.Select(id => byId[id]))) ?? true;
    }

    private static bool HasPort(Allowance allowance, string protocol, int port) => allowance.Ports.IsEmpty || allowance.Ports.Any(span =>
        span.Transport.Equals(protocol, StringComparison.OrdinalIgnoreCase) && span.First <= port && port <= span.Last);

    /// <summary>Null if no policy restricts the pod in that direction.</summary>
    private static IEnumerable<PolicyRules>? RulesOf(NodePolicies plan, bool isIngress) =>
        plan.Pods is [var pod] && (isIngress ? pod.Ingress : pod.Egress) is ImmutableArray<string> ids
            ? plan.Rules.IntersectBy(ids, rules => rules.Id)
            : null;

    private static IEnumerable<AddressBlock> BlocksOf(Allowance allowance) => allowance.Blocks.Concat(allowance.BlocksIPv6 ?? []);

    private static string KeyOf(Pod pod) => $"{pod.Namespace}/{pod.Name}";
}
