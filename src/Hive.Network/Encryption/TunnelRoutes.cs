using System.Net;
using System.Net.Sockets;
using Hive.Network.Kernel;
using Hive.Network.Routes;
using Hive.Platform.Netlink;

namespace Hive.Network.Encryption;

/// <summary>
/// The first guard: a routing table that comes before the machine's own. It leads into the device, and
/// refuses the same packets when the device is gone. Packets between the machines' own addresses, such as
/// those of Raft, never reach it. Not thread-safe.
/// </summary>
internal sealed class TunnelRoutes(NodeNames names, Repairs repairs)
{
    private const int FromPods = 72, Preferred = 1, LastResort = 2;
    private HashSet<object> _inForce = [];

    public NetworkMutant Mutant { get; init; }

    private int Table => names.RouteMetric;

    /// <summary>The priority of a drone's rules for packets that are not from its pods. They come before those of common VPNs.</summary>
    public static int RankOf(NodeNames drone) => FromPods + 1 + (drone.RouteMetric % 5000);

    /// <summary>Writes what differs. Old entries go last, so that no packet finds a gap.</summary>
    /// <param name="gateways">This node's addresses in its pods' ranges.</param>
    public void Keep(IRoutingKernel kernel, TunnelPlan plan, IPAddress[] gateways)
    {
        int? device = kernel.FindDevice();
        KernelRoute[] routes = [.. RoutesOf(plan, device, gateways).SelectMany(route => Around(plan.Here, route))];
        KernelRule[] rules = [.. RulesOf(plan)];
        foreach (KernelRoute route in routes.Except(kernel.ListRoutes()))
        {
            kernel.Add(route);
            if (_inForce.Contains(route)) repairs.Add($"the route to {route.To} in table {Table}");
        }
        bool trustsMemory = Mutant == NetworkMutant.FlushedRulesAreNotNoticed;
        foreach (KernelRule rule in rules.Except(kernel.ListRules()).Except(trustsMemory ? _inForce.OfType<KernelRule>() : []))
        {
            kernel.Add(rule);
            if (_inForce.Contains(rule)) repairs.Add($"a rule for the routing table {Table}");
        }
        RemoveOthers(kernel, routes, rules);
        kernel.PrepareDevice(gateways);
    }

    public void Remove(IRoutingKernel kernel) => RemoveOthers(kernel, [], []);

    private void RemoveOthers(IRoutingKernel kernel, KernelRoute[] routes, KernelRule[] rules)
    {
        foreach (KernelRule old in kernel.ListRules().Except(rules)) kernel.Remove(old);
        foreach (KernelRoute old in kernel.ListRoutes().Except(routes)) kernel.Remove(old);
        _inForce = [.. routes, .. rules];
    }

    /// <summary>
    /// The table has no route for this machine's pods, so the next rule applies. A route of the type
    /// throw would not do: on Linux 7.3, nftables ends its search there and drops these pods' IPv6 packets.
    /// </summary>
    private static IEnumerable<KernelRoute> Around(IPNetwork[] here, KernelRoute route) =>
        AddressRange.Without(route.To, here).Select(part => route with { To = part });

    private IEnumerable<KernelRoute> RoutesOf(TunnelPlan plan, int? device, IPAddress[] gateways)
    {
        foreach (IPNetwork range in Mutant == NetworkMutant.RoutesEndWithTheDevice ? [] : plan.Pods.Concat(plan.Machines))
        {
            yield return new(range, Metric: LastResort, Unreachable: true) { Table = Table };
        }
        IEnumerable<(IPNetwork, int)> targets = plan.Balancers.Select(range => (range, KernelPass.Loopback))
            .Concat(device is null ? [] : plan.Peers.SelectMany(peer => peer.Allowed).Select(range => (range, device.Value)));
        foreach ((IPNetwork range, int link) in targets)
        {
            IPAddress? source = gateways.FirstOrDefault(gateway => gateway.AddressFamily == FamilyOf(range));
            if (source is not null) yield return new(range, link, Source: source, Metric: Preferred) { Table = Table };
        }
    }

    private IEnumerable<KernelRule> RulesOf(TunnelPlan plan)
    {
        foreach (IPNetwork range in plan.Pods) yield return new(FamilyOf(range), RankOf(names), Table, To: range);
        foreach (IPNetwork range in plan.Own)
        {
            yield return new(FamilyOf(range), FromPods, Table, From: range);
            yield return new(FamilyOf(range), RankOf(names), Table, Mark: Convert.ToInt32(TunnelMark.Text, 16));
            yield return new(FamilyOf(range), RankOf(names), Table, Mark: Convert.ToInt32(IngressMark.Text, 16));
        }
        // A relay forwards the packets of other nodes' pods.
        foreach (IPNetwork range in plan.Pods) yield return new(FamilyOf(range), RankOf(names), Table, From: range);
    }

    private static AddressFamily FamilyOf(IPNetwork range) => range.BaseAddress.AddressFamily;
}
