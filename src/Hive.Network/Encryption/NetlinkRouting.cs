using System.Net;
using System.Net.Sockets;
using Hive.Network.Kernel;
using Hive.Platform.Netlink;

namespace Hive.Network.Encryption;

/// <summary>The routing table of a drone in Linux.</summary>
internal sealed class NetlinkRouting(NetlinkSocket kernel, NodeNames names) : IRoutingKernel
{
    private const ushort Forwards = 1, ReversePath = 8, Loose = 2;
    private static readonly AddressFamily[] Families = [AddressFamily.InterNetwork, AddressFamily.InterNetworkV6];
    private KernelLink? _device;

    private int Table => names.RouteMetric;

    public int? FindDevice()
    {
        _device = LinkRequests.List(kernel).FirstOrDefault(link => link.Name == names.WireGuard && link.IsUp);
        return _device?.Index;
    }

    /// <summary>IPv6 lists a route without an interface as one of loopback.</summary>
    public IReadOnlyList<KernelRoute> ListRoutes() =>
    [
        .. Families.SelectMany(family => RouteRequests.List(kernel, null, family, Table))
            .Select(route => route.Unreachable ? route with { Link = 0 } : route),
    ];

    public IReadOnlyList<KernelRule> ListRules() => RuleRequests.List(kernel, Table);

    public void Add(KernelRoute route) => kernel.Send(RouteRequests.Add(route, NewFlags.CreateOrReplace));

    public void Add(KernelRule rule) => kernel.Send(RuleRequests.Add(rule));

    public void Remove(KernelRoute route) => KernelPass.Delete(kernel, RouteRequests.Remove(route));

    public void Remove(KernelRule rule) => KernelPass.Delete(kernel, RuleRequests.Remove(rule));

    /// <summary>
    /// Packets from other machines' addresses arrive here too, so a strict rp_filter would drop them. The
    /// loose mode overrides the machine's, but only on a device with an address. WireGuard checks the sources.
    /// </summary>
    public void PrepareDevice(IPAddress[] gateways)
    {
        if (_device is not { } device) return;
        if (device.Options.ElementAtOrDefault(ReversePath - 1) != Loose || !device.Has(Forwards))
        {
            kernel.Send(LinkRequests.Configure(device.Name, (ReversePath, Loose), (Forwards, 1)));
        }
        IPAddress[] wanted = [.. gateways.Where(gateway => gateway.AddressFamily == AddressFamily.InterNetwork)];
        IPAddress[] present = [.. RouteRequests.ListAddresses(kernel, "").Where(a => a.Link == device.Index).Select(a => a.Address)];
        foreach (IPAddress address in wanted.Except(present)) kernel.Send(RouteRequests.AddAddress(device.Index, address));
        foreach (IPAddress old in present.Except(wanted)) KernelPass.Delete(kernel, RouteRequests.RemoveAddress(device.Index, old));
    }
}
