using System.Net;
using System.Net.Sockets;
using Hive.Network.Kernel;
using Hive.Network.Pods;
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
    private const ushort Forwards = 1, ReversePath = 8, Loose = 2;
    private static readonly AddressFamily[] Families = [AddressFamily.InterNetwork, AddressFamily.InterNetworkV6];
    private HashSet<object> _inForce = [];

    private int Table => names.RouteMetric;

    /// <summary>The priority of a drone's rules for packets that are not from its pods. They come before those of common VPNs.</summary>
    public static int RankOf(NodeNames drone) => FromPods + 1 + (drone.RouteMetric % 5000);

    /// <summary>Writes what differs. Old entries go last, so that no packet finds a gap.</summary>
    /// <param name="gateways">This node's addresses in its pods' ranges.</param>
    public void Keep(NetlinkSocket kernel, TunnelPlan plan, IPAddress[] gateways)
    {
        KernelLink? device = LinkRequests.List(kernel).FirstOrDefault(link => link.Name == names.WireGuard && link.IsUp);
        KernelRoute[] routes = [.. RoutesOf(plan, device, gateways).SelectMany(route => Around(plan.Here, route))];
        KernelRule[] rules = [.. RulesOf(plan)];
        foreach (KernelRoute route in routes.Except(ListRoutes(kernel)))
        {
            kernel.Send(RouteRequests.Add(route, NewFlags.CreateOrReplace));
            if (_inForce.Contains(route)) repairs.Add($"the route to {route.To} in table {Table}");
        }
        foreach (KernelRule rule in rules.Except(RuleRequests.List(kernel, Table)))
        {
            kernel.Send(RuleRequests.Add(rule));
            if (_inForce.Contains(rule)) repairs.Add($"a rule for the routing table {Table}");
        }
        RemoveOthers(kernel, routes, rules);
        if (device is not null) Prepare(kernel, device, gateways);
    }

    public bool IsPresent(NetlinkSocket kernel) => RuleRequests.List(kernel, Table).Count > 0;

    public void Remove(NetlinkSocket kernel) => RemoveOthers(kernel, [], []);

    private void RemoveOthers(NetlinkSocket kernel, KernelRoute[] routes, KernelRule[] rules)
    {
        foreach (KernelRule old in RuleRequests.List(kernel, Table).Except(rules)) KernelPass.Delete(kernel, RuleRequests.Remove(old));
        foreach (KernelRoute old in ListRoutes(kernel).Except(routes)) KernelPass.Delete(kernel, RouteRequests.Remove(old));
        _inForce = [.. routes, .. rules];
    }

    /// <summary>IPv6 lists a route without an interface as one of loopback.</summary>
    private KernelRoute[] ListRoutes(NetlinkSocket kernel) =>
    [
        .. Families.SelectMany(family => RouteRequests.List(kernel, null, family, Table))
            .Select(route => route.Unreachable ? route with { Link = 0 } : route),
    ];

    /// <summary>
    /// The table has no route for this machine's pods, so the next rule applies. A route of the type
    /// throw would not do: on Linux 7.3, nftables ends its search there and drops these pods' IPv6 packets.
    /// </summary>
    private static IEnumerable<KernelRoute> Around(IPNetwork[] here, KernelRoute route) =>
        AddressRange.Without(route.To, here).Select(part => route with { To = part });

    private IEnumerable<KernelRoute> RoutesOf(TunnelPlan plan, KernelLink? device, IPAddress[] gateways)
    {
        foreach (IPNetwork range in plan.Pods.Concat(plan.Machines))
        {
            yield return new(range, Metric: LastResort, Unreachable: true) { Table = Table };
        }
        IEnumerable<(IPNetwork, int)> targets = plan.Balancers.Select(range => (range, KernelPass.Loopback))
            .Concat(device is null ? [] : plan.Peers.SelectMany(peer => peer.Allowed).Select(range => (range, device.Index)));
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

    /// <summary>
    /// Packets from other machines' addresses arrive here too, so a strict rp_filter would drop them. The
    /// loose mode overrides the machine's, but only on a device with an address. WireGuard checks the sources.
    /// </summary>
    private static void Prepare(NetlinkSocket kernel, KernelLink device, IPAddress[] gateways)
    {
        if (device.Options.ElementAtOrDefault(ReversePath - 1) != Loose || !device.Has(Forwards))
        {
            kernel.Send(LinkRequests.Configure(device.Name, (ReversePath, Loose), (Forwards, 1)));
        }
        IPAddress[] wanted = [.. gateways.Where(gateway => gateway.AddressFamily == AddressFamily.InterNetwork)];
        IPAddress[] present = [.. RouteRequests.ListAddresses(kernel, "").Where(a => a.Link == device.Index).Select(a => a.Address)];
        foreach (IPAddress address in wanted.Except(present)) kernel.Send(RouteRequests.AddAddress(device.Index, address));
        foreach (IPAddress old in present.Except(wanted)) KernelPass.Delete(kernel, RouteRequests.RemoveAddress(device.Index, old));
    }

    private static AddressFamily FamilyOf(IPNetwork range) => range.BaseAddress.AddressFamily;
}
