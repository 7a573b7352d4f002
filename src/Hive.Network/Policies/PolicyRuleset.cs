using System.Collections.Immutable;
using System.Net;
using Hive.Drone.Contracts;
using Hive.Network.Encryption;
using Hive.Network.Nftables;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Network.Policies;

/// <summary>
/// Writes network policies as nftables rules. A map leads from the address of a restricted pod to
/// its chain. The chain jumps to the rules of each policy, and drops packets that none of them
/// allows. All packets from the side that opened a connection are checked, so a new policy also
/// ends existing connections. Answers always pass. Pure.
/// </summary>
public static class PolicyRuleset
{
    private const string Ingress = "ingress", Egress = "egress", DnsServers = "dns", NoDns = "no-dns", Proxies = "peers/ingress";

    /// <summary>
    /// The addresses of private Gateways and of other nodes. A call of their proxy is translated, so a
    /// policy judges it before that, by the address that the pod has called.
    /// </summary>
    private const string Entrances = "entrances";

    /// <summary>Leads from the address of a pod to the rules for the proxy of its own node.</summary>
    private const string OwnProxy = "own-proxy";
    private static readonly ImmutableArray<string> DnsTransports = ["tcp", "udp"];

    /// <summary>
    /// The table without any policy. Its chains run after those of Services, so that a call to a
    /// Service without backends is still refused at once.
    /// </summary>
    /// <param name="proxyPorts">The ports of the Ingress on each node.</param>
    public static string Skeleton(NodeNames names, int dnsPort, NftFamily? family = null, IngressPorts? proxyPorts = null)
    {
        string ofProxy = string.Join(", ", new[] { 80, 443, proxyPorts?.Http ?? 80, proxyPorts?.Https ?? 443 }.Distinct());
        string table = names.Table("policies"), pods = names.PodLinkPrefix + "*";
        family ??= NftFamily.IPv4;
        string ip = family.Table;
        return family.Delete(table) + $$"""
            table {{ip}} {{table}} {
              map {{Ingress}} { type {{family.Type}} : verdict; }
              map {{Egress}} { type {{family.Type}} : verdict; }
              map {{OwnProxy}} { type {{family.Type}} : verdict; }
              set {{DnsServers}} { type {{family.Type}}; }
              set {{NoDns}} { type {{family.Type}} . inet_proto; }
              set {{Entrances}} { type {{family.Type}}; }
              chain to-entrances {
                type filter hook prerouting priority mangle; policy accept;
                iifname "{{pods}}" ct direction original {{ip}} daddr @{{Entrances}} tcp dport { {{ofProxy}} } goto judge-egress
              }
              chain judge-egress {
                {{ip}} saddr vmap @{{Egress}}
              }
              chain ask-dns {
                {{ip}} saddr . meta l4proto @{{NoDns}} drop
                accept
              }
              chain from-pods {
                type filter hook forward priority 10; policy accept;
                iifname != "{{pods}}" accept
                ct direction reply accept
                ct state related accept
                {{ip}} daddr @{{DnsServers}} meta l4proto { tcp, udp } th dport {{dnsPort}} goto ask-dns
                # A call of the shared proxy may be led to another node, whose DNS server has the same address as its proxy.
                ct status dnat {{ip}} daddr @{{DnsServers}} tcp dport { {{ofProxy}} } accept
                {{ip}} saddr vmap @{{Egress}}
              }
              chain to-pods {
                type filter hook forward priority 11; policy accept;
                oifname != "{{pods}}" accept
                ct direction reply accept
                ct state related accept
                {{ip}} daddr vmap @{{Ingress}}
              }
              chain from-proxy {
                # Each socket of the proxy has one of these marks.
                type filter hook output priority 10; policy accept;
                meta mark { {{TunnelMark.Text}}, {{IngressMark.Text}} } {{ip}} daddr vmap @{{OwnProxy}}
              }
              chain to-node {
                # A pod may always reach its own node, as in Kubernetes. Only its DNS, which other clusters run in pods, is subject to policies.
                type filter hook input priority 10; policy accept;
                iifname "{{pods}}" {{ip}} daddr @{{DnsServers}} meta l4proto { tcp, udp } th dport {{dnsPort}} goto ask-dns
              }
            }

            """;
    }

    /// <param name="addresses">Addresses of this node's pods. A pod without an address sends
    /// nothing yet.</param>
    /// <param name="dns">Addresses at which nodes answer DNS queries.</param>
    /// <param name="proxies">The addresses from which the Ingress of each node calls.</param>
    public static NftContents Write(
        NodePolicies policies, IReadOnlyDictionary<PodUid, IPAddress> addresses, IEnumerable<IPAddress> dns, NftFamily? family = null,
        IEnumerable<IPAddress>? proxies = null, IEnumerable<IPAddress>? entrances = null)
    {
        family ??= NftFamily.IPv4;
        var contents = new NftContents { Family = family };
        foreach (IPAddress server in dns) contents.Claim(DnsServers, $"{server}");
        foreach (IPAddress entrance in (entrances ?? []).Where(one => one.AddressFamily == family.Family))
        {
            contents.Claim(Entrances, $"{entrance}");
        }
        HashSet<string> forProxies = proxies is null ? [] : [.. policies.Rules.Where(MayAdmitIngress).Select(rules => rules.Id)];
        if (forProxies.Count > 0) policies = WithProxies(policies, proxies!);
        foreach (PeerGroup group in policies.Groups)
        {
            contents.Sets[group.Id] = $"type {family.Type};";
            foreach (IPAddress? address in group.Addresses.Select(AddressText.Address))
            {
                if (address?.AddressFamily == family.Family) contents.Claim(group.Id, $"{address}");
            }
        }
        foreach (PolicyRules rules in policies.Rules)
        {
            string peer = rules.Id.StartsWith("in/", StringComparison.Ordinal) ? $"{family.Table} saddr" : $"{family.Table} daddr";
            contents.Chains[rules.Id] = [.. rules.Allowed.SelectMany(allowed => Write(allowed, peer, family))
                .Distinct(StringComparer.Ordinal)];
        }
        ILookup<string, string> dnsAllowed = policies.Rules.SelectMany(rules => rules.Dns, (rules, transport) => (rules.Id, transport))
            .ToLookup(r => r.Id, r => r.transport, StringComparer.Ordinal);
        foreach (PodPolicies pod in policies.Pods)
        {
            if (!addresses.TryGetValue(new PodUid(pod.Uid), out IPAddress? address)) continue;
            bool resets = pod.Ingress?.Any(forProxies.Contains) == true;
            Restrict(contents, Ingress, $"{family.Table} saddr", address, pod.Ingress, resets);
            Restrict(contents, Egress, $"{family.Table} daddr", address, pod.Egress, resets: false);
            if (pod.Egress is not { } egress) continue;
            foreach (string transport in DnsTransports.Except(egress.SelectMany(id => dnsAllowed[id])))
            {
                contents.Claim(NoDns, $"{address} . {transport}");
            }
        }
        return contents;
    }

    /// <summary>Lets the policies judge this node's proxy, as they judge the proxies of other nodes.</summary>
    /// <param name="sources">The addresses from which this proxy calls the pods of other nodes.</param>
    public static void RestrictOwnProxy(
        NftContents contents, NodePolicies policies, IReadOnlyDictionary<PodUid, IPAddress> addresses, IPAddress[] sources)
    {
        bool Admits(Allowance allowed) =>
            allowed.AdmitsIngress || allowed.Blocks.Concat(allowed.BlocksIPv6 ?? []).Any(block => sources.Any(block.Contains));
        string[] PortsOf(PolicyRules rules) => [.. rules.Allowed.Where(Admits).SelectMany(allowed => WritePorts(allowed.Ports))];

        Dictionary<string, string[]> ports = policies.Rules.ToDictionary(rules => rules.Id, PortsOf);
        foreach (PodPolicies pod in policies.Pods.Where(pod => pod.BindsOwnProxy))
        {
            if (pod.Ingress is not { } selected || !addresses.TryGetValue(new PodUid(pod.Uid), out IPAddress? address)) continue;
            string chain = $"{OwnProxy}/{NftFamily.InName(address)}";
            IEnumerable<string> admitted = selected.SelectMany(id => ports[id]).Distinct(StringComparer.Ordinal);
            contents.Chains[chain] = [.. admitted.Select(port => $"{port}accept"), "meta l4proto tcp reject with tcp reset"];
            contents.Claim(OwnProxy, $"{address}", $"goto {chain}");
        }
    }

    /// <summary>The policy of some rules. An older queen names it only in their id.</summary>
    public static RuleOwner OwnerOf(PolicyRules rules) =>
        rules.Owner ?? new RuleOwner(nameof(NetworkPolicy), rules.Id.Split('/')[1], rules.Id.Split('/')[2]);

    /// <summary>Lets all other policies allow nothing. Their pods stay restricted.</summary>
    public static NodePolicies Only(NodePolicies policies, IReadOnlySet<RuleOwner> included)
    {
        ImmutableArray<PolicyRules> rules = policies.Rules.RemoveAll(one => !included.Contains(OwnerOf(one)));
        if (rules.Length == policies.Rules.Length) return policies;
        HashSet<string> kept = [.. rules.Select(one => one.Id), .. rules.SelectMany(one => one.Allowed).SelectMany(one => one.Groups)];
        bool IsDropped(string id) => !kept.Contains(id);
        PodPolicies Restricted(PodPolicies pod) => new(pod.Uid, pod.Ingress?.RemoveAll(IsDropped), pod.Egress?.RemoveAll(IsDropped));
        return new NodePolicies([.. policies.Pods.Select(Restricted)], rules, policies.Groups.RemoveAll(group => IsDropped(group.Id)));
    }

    private static bool MayAdmitIngress(PolicyRules rules) =>
        rules.Allowed.Any(allowed => allowed.AdmitsIngress || !allowed.Blocks.IsEmpty || allowed.BlocksIPv6?.Length > 0);

    private static NodePolicies WithProxies(NodePolicies policies, IEnumerable<IPAddress> proxies) => policies with
    {
        Groups = policies.Groups.Add(new PeerGroup(Proxies, [.. proxies.Select(address => $"{address}")])),
        Rules = [.. policies.Rules.Select(rules => rules with
        {
            Allowed = [.. rules.Allowed.Select(one => one.AdmitsIngress ? one with { Groups = one.Groups.Add(Proxies) } : one)],
        })],
    };

    /// <param name="resets">Ends forbidden open connections with a reset, so that the Ingress connects again at once.</param>
    private static void Restrict(
        NftContents contents, string map, string peer, IPAddress address, ImmutableArray<string>? rules, bool resets)
    {
        if (rules is not { } selected) return;
        string chain = $"{map}/{NftFamily.InName(address)}";
        string[] end = resets ? ["ct state established meta l4proto tcp reject with tcp reset", "drop"] : ["drop"];
        // A pod can always reach itself, also through a Service.
        contents.Chains[chain] = [$"{peer} {address} accept", .. selected.Select(id => $"jump {id}"), .. end];
        contents.Claim(map, $"{address}", $"goto {chain}");
    }

    private static IEnumerable<string> Write(Allowance allowed, string peer, NftFamily family)
    {
        string[] ports = [.. WritePorts(allowed.Ports)];
        foreach (string from in allowed.Groups.Select(group => $"{peer} @{group} ")
            .Concat(WriteBlocks(allowed.Blocks.Concat(allowed.BlocksIPv6 ?? []), peer, family)))
        {
            foreach (string port in ports) yield return $"{from}{port}accept";
        }
    }

    /// <summary>
    /// Writes at most one condition, because the kernel limits the comparisons of a rule. A block that is
    /// invalid or of the other family allows nothing.
    /// </summary>
    private static IEnumerable<string> WriteBlocks(IEnumerable<AddressBlock> blocks, string peer, NftFamily family)
    {
        bool IsOfFamily(IPNetwork range) => range.BaseAddress.AddressFamily == family.Family;
        List<(IPNetwork Range, IPNetwork[] Except)> valid = [];
        foreach (AddressBlock block in blocks)
        {
            if (block.Read() is var (range, except) && IsOfFamily(range)) valid.Add((range, [.. except.Where(IsOfFamily)]));
        }
        if (valid is [(var single, { Length: <= 1 } holes)])
        {
            string inside = single.PrefixLength == 0 ? "" : $"{peer} {single} ";
            return [inside + string.Concat(holes.Select(hole => $"{peer} != {hole} "))];
        }
        string[] intervals = [.. AddressIntervals.Of(valid, family.Family)];
        return intervals switch
        {
            [] => [],
            [var only] => [$"{peer} {only} "],
            _ => [$"{peer} {{ {string.Join(", ", intervals)} }} "],
        };
    }

    /// <summary>One condition for each transport. If all ports are allowed, one empty condition.</summary>
    private static IEnumerable<string> WritePorts(ImmutableArray<PortSpan> spans)
    {
        if (spans.IsEmpty) yield return "";
        foreach (IGrouping<string, PortSpan> transport in spans.GroupBy(span => span.Transport, StringComparer.Ordinal)
            .OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            string ports = string.Join(", ", Merge(transport)
                .Select(span => span.First == span.Last ? $"{span.First}" : $"{span.First}-{span.Last}"));
            yield return ports == "0-65535" ? $"meta l4proto {transport.Key} " : $"{transport.Key} dport {{ {ports} }} ";
        }
    }

    /// <summary>Merges overlapping intervals, because nft refuses them in a set.</summary>
    private static IEnumerable<(int First, int Last)> Merge(IEnumerable<PortSpan> spans)
    {
        (int First, int Last)? open = null;
        foreach (PortSpan span in spans.OrderBy(span => span.First))
        {
            if (open is { } merged && span.First <= merged.Last + 1)
            {
                open = (merged.First, Math.Max(merged.Last, span.Last));
                continue;
            }
            if (open is { } done) yield return done;
            open = (span.First, span.Last);
        }
        if (open is { } last) yield return last;
    }
}
