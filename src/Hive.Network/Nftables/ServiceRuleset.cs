using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Hive.Network.Services;

namespace Hive.Network.Nftables;

/// <summary>
/// Writes Services as nftables rules. Maps lead from address and port to one chain for each service
/// port. So the cost of a packet does not depend on the number of Services. Source addresses are
/// kept, unless the answer would otherwise bypass this node. Pure.
/// </summary>
public static class ServiceRuleset
{
    private const string ByAddress = "addresses", ByNodePort = "node-ports", Refused = "refused", RefusedNodePorts = "refused-node-ports",
        ToItself = "to-itself", Balancers = "balancers", ByWholeAddress = "whole-addresses", RefusedWhole = "refused-whole-addresses",
        PodDetours = "pod-detours", ClosedToPods = "closed-to-pods";

    /// <summary>Up to this many backends are chosen by rules. More get a map, whose creation costs more with each other one.</summary>
    public const int LongestCascade = 8;

    /// <summary>The table without any Service.</summary>
    public static string Skeleton(NodeNames names, NftFamily family)
    {
        string table = names.Table("services"), pods = names.PodLinkPrefix + "*", ip = family.Table;
        return family.Delete(table) + $$"""
            table {{ip}} {{table}} {
              map {{ByAddress}} { type {{family.Type}} . inet_proto . inet_service : verdict; }
              map {{ByNodePort}} { type inet_proto . inet_service : verdict; }
              map {{ByWholeAddress}} { type {{family.Type}} : verdict; }
              map {{PodDetours}} { type {{family.Type}} . inet_service : {{family.Type}} . inet_service; }
              set {{ClosedToPods}} { type {{family.Type}}; }
              set {{RefusedWhole}} { type {{family.Type}}; }
              set {{Refused}} { type {{family.Type}} . inet_proto . inet_service; }
              set {{RefusedNodePorts}} { type inet_proto . inet_service; }
              set {{ToItself}} { type {{family.Type}} . {{family.Type}}; }
              set {{Balancers}} { type {{family.Type}}; }
              chain route {
                {{ip}} daddr . meta l4proto . th dport vmap @{{ByAddress}}
                {{ip}} daddr vmap @{{ByWholeAddress}}
                fib daddr type local {{ip}} daddr != {{family.Loopback}} meta l4proto . th dport vmap @{{ByNodePort}}
              }
              chain refuse {
                # The machine's own calls may have the port of a Service as their source.
                ct direction reply return
                # This machine's own packets to Services are routed to loopback, where the kernel sends no ICMP errors: a reset arrives everywhere.
                meta l4proto tcp {{ip}} daddr . meta l4proto . th dport @{{Refused}} reject with tcp reset
                meta l4proto tcp meta l4proto . th dport @{{RefusedNodePorts}} fib daddr type local reject with tcp reset
                meta l4proto tcp {{ip}} daddr @{{RefusedWhole}} reject with tcp reset
                meta l4proto tcp return
                {{ip}} daddr @{{RefusedWhole}} reject with {{family.Icmp}} port-unreachable
                {{ip}} daddr . meta l4proto . th dport @{{Refused}} reject with {{family.Icmp}} port-unreachable
                meta l4proto . th dport @{{RefusedNodePorts}} fib daddr type local reject with {{family.Icmp}} port-unreachable
              }
              chain prerouting {
                type nat hook prerouting priority dstnat; policy accept;
                iifname != "{{pods}}" ct mark set ct mark or {{ServiceMark.Outside}}
                jump route
                iifname != "{{pods}}" ct mark set ct mark and {{ServiceMark.Others}}
                iifname "{{pods}}" meta l4proto tcp dnat {{ip}} to {{ip}} daddr . tcp dport map @{{PodDetours}}
              }
              chain output {
                type nat hook output priority -100; policy accept;
                meta mark {{ServiceMark.AsVisitor}} return
                jump route
              }
              chain postrouting {
                type nat hook postrouting priority srcnat; policy accept;
                ct mark and {{ServiceMark.Outside}} != 0 oifname != "{{pods}}" masquerade
                # A node can be an endpoint too. Its direct calls to its own address keep their source.
                ct status dnat {{ip}} saddr . {{ip}} daddr @{{ToItself}} masquerade
              }
              chain filter-input {
                type filter hook input priority filter; policy accept;
                jump refuse
                # The node that answers for a load balancer's address also calls it from that address.
                {{ip}} daddr @{{Balancers}} ct direction reply accept
                # The address of a load balancer leads to its Services, and never to what else listens on the node that answers for it.
                {{ip}} daddr @{{Balancers}} meta l4proto tcp reject with tcp reset
                {{ip}} daddr @{{Balancers}} meta l4proto { udp, sctp } reject with {{family.Icmp}} port-unreachable
              }
              chain filter-forward {
                type filter hook forward priority filter; policy accept;
                iifname "{{pods}}" {{ip}} daddr @{{ClosedToPods}} ct direction original meta l4proto tcp reject with tcp reset
                jump refuse
              }
              chain filter-output {
                type filter hook output priority filter; policy accept;
                jump refuse
              }
            }

            """;
    }

    /// <summary>Chains and elements for all Services.</summary>
    public static NftContents Write(ServiceTable table)
    {
        var contents = new NftContents { Family = NftFamily.Of(table.Family) };
        foreach (ServicePortRule rule in table.Rules) Write(contents, rule);
        foreach (IPAddress address in table.Rules.SelectMany(rule => rule.BalancerAddresses).Except(table.NodeAddresses))
        {
            contents.Claim(Balancers, $"{address}");
        }
        foreach ((IPEndPoint from, IPEndPoint to) in table.PodDetours)
        {
            contents.Claim(PodDetours, $"{from.Address} . {from.Port}", $"{to.Address} . {to.Port}");
        }
        foreach (IPAddress address in table.ClosedToPods) contents.Claim(ClosedToPods, $"{address}");
        return contents;
    }

    private static void Write(NftContents contents, ServicePortRule rule)
    {
        string transport = rule.Transport.ToString().ToLowerInvariant();
        string nodePort = $"{transport} . {rule.NodePort}";
        if (rule.BackendsOfOtherPorts is { } others) WriteOtherPorts(contents, rule, others);
        if (rule.Backends.IsEmpty)
        {
            foreach (IPAddress address in rule.ClusterAddresses.Concat(rule.ExternalAddresses).Concat(rule.BalancerAddresses))
            {
                contents.Claim(Refused, $"{address} . {transport} . {rule.Port}");
            }
            if (rule.NodePort != 0) contents.Claim(RefusedNodePorts, nodePort);
            return;
        }
        string anywhere = WriteChain(contents, rule, transport, "all", rule.PreferredBackends);
        string here = rule.InternalLocal || rule.ExternalLocal
            ? WriteChain(contents, rule, transport, "local", rule.LocalBackends)
            : anywhere;
        string outside = anywhere;
        if (rule.ExternalLocal)
        {
            // Pods and this node can use every backend. Only calls from outside would lose their source address on the way to
            // another node.
            outside = $"outside/{transport}/{rule.Name}";
            contents.Chains[outside] = [$"ct mark and {ServiceMark.Outside} == 0 goto {anywhere}", $"goto {here}"];
        }
        string inside = rule.InternalLocal ? here : rule.IsLocalForAllOutsiders ? outside : anywhere;
        foreach (IPAddress address in rule.ClusterAddresses)
        {
            contents.Claim(ByAddress, $"{address} . {transport} . {rule.Port}", "goto " + inside);
        }
        foreach (IPAddress address in rule.ExternalAddresses)
        {
            contents.Claim(ByAddress, $"{address} . {transport} . {rule.Port}", "goto " + outside);
        }
        string balanced = WriteSources(contents, rule, transport, outside);
        foreach (IPAddress address in rule.BalancerAddresses)
        {
            contents.Claim(ByAddress, $"{address} . {transport} . {rule.Port}", "goto " + balanced);
        }
        if (rule.NodePort != 0) contents.Claim(ByNodePort, nodePort, "goto " + outside);
        foreach (Backend backend in rule.LocalBackends) contents.Claim(ToItself, $"{backend.Address} . {backend.Address}");
    }

    /// <summary>Translates only the address, so each protocol and port arrives as it was sent.</summary>
    private static void WriteOtherPorts(NftContents contents, ServicePortRule rule, ImmutableArray<Backend> backends)
    {
        if (backends.IsEmpty)
        {
            foreach (IPAddress address in rule.ClusterAddresses) contents.Claim(RefusedWhole, $"{address}");
            return;
        }
        string Choose(Backend backend, int index) =>
            $"numgen random mod {backends.Length - index} 0 dnat {contents.Family.Table} to {backend.Address}";

        string chain = $"whole/{rule.Name}";
        contents.Chains[chain] = [.. backends.Select(Choose)];
        foreach (IPAddress address in rule.ClusterAddresses) contents.Claim(ByWholeAddress, $"{address}", "goto " + chain);
        foreach (Backend backend in backends.Where(one => one.IsLocal)) contents.Claim(ToItself, $"{backend.Address} . {backend.Address}");
    }

    /// <summary>
    /// Returns a chain that accepts only the permitted clients of a load balancer. Without such a
    /// restriction, returns the next chain itself.
    /// </summary>
    private static string WriteSources(NftContents contents, ServicePortRule rule, string transport, string next)
    {
        bool isOpen = rule.SourceRanges.IsEmpty ? !rule.RestrictsSources : rule.SourceRanges.Any(range => range.PrefixLength == 0);
        if (rule.BalancerAddresses.IsEmpty || isOpen)
        {
            return next;
        }
        string chain = $"sources/{transport}/{rule.Name}";
        contents.Chains[chain] = [.. rule.SourceRanges.Select(range => $"{contents.Family.Table} saddr {range} goto {next}"), "drop"];
        return chain;
    }

    /// <summary>
    /// Returns a chain that selects one of the backends. It drops packets if there is none.
    /// </summary>
    private static string WriteChain(
        NftContents contents, ServicePortRule rule, string transport, string kind, ImmutableArray<Backend> backends)
    {
        string chain = $"{kind}/{transport}/{rule.Name}";
        if (backends.IsEmpty)
        {
            contents.Chains[chain] = ["drop"];
        }
        else if (rule.Affinity == TimeSpan.Zero && backends.Length <= LongestCascade)
        {
            // Each rule takes its part of what the rules before it have left.
            contents.Chains[chain] = [.. backends.Select((b, i) => $"meta l4proto {transport} numgen random mod {backends.Length - i} 0 "
                + $"dnat {contents.Family.Table} to {new IPEndPoint(b.Address, b.Port)}")];
        }
        else if (rule.Affinity == TimeSpan.Zero)
        {
            string choices = string.Join(", ", backends.Select((b, i) => $"{i} : {b}"));
            contents.Chains[chain] = [
                $"meta l4proto {transport} dnat {contents.Family.Table} to numgen random mod {backends.Length} map {{ {choices} }}"];
        }
        else
        {
            contents.Chains[chain] = WriteSticky(contents, rule, transport, backends);
        }
        return chain;
    }

    /// <summary>
    /// Each backend has a set of its recent clients. A client that is in no set gets any backend.
    /// </summary>
    private static ImmutableArray<string> WriteSticky(
        NftContents contents, ServicePortRule rule, string transport, ImmutableArray<Backend> backends)
    {
        string ip = contents.Family.Table;
        string[] chains = [.. backends.Select(b => $"backend/{transport}/{rule.Name}/{NftFamily.InName(b.Address)}/{b.Port}")];
        string[] sets = [.. backends.Select(b => $"clients/{transport}/{rule.Name}/{NftFamily.InName(b.Address)}/{b.Port}")];
        string seconds = ((long)rule.Affinity.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        for (int i = 0; i < backends.Length; i++)
        {
            contents.Sets[sets[i]] = $"type {contents.Family.Type}; flags dynamic,timeout; timeout {seconds}s;";
            contents.Chains[chains[i]] = [$"update @{sets[i]} {{ {ip} saddr }}",
                $"meta l4proto {transport} dnat {ip} to {new IPEndPoint(backends[i].Address, backends[i].Port)}"];
        }
        string choices = string.Join(", ", chains.Select((c, i) => $"{i} : goto {c}"));
        return [.. chains.Select((c, i) => $"{ip} saddr @{sets[i]} goto {c}"), $"numgen random mod {backends.Length} vmap {{ {choices} }}"];
    }
}
