using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Hive.Network.Kernel;
using Hive.Platform.Netlink;

namespace Hive.Network.Routes;

/// <summary>
/// The VXLAN device during one <see cref="KernelPass"/>. It is created when the first route needs it.
/// Both address families use it, between the nodes' primary addresses.
/// </summary>
/// <param name="address">This node's primary address.</param>
/// <param name="mtu">The MTU of the interface with that address.</param>
internal sealed class NodeTunnel(KernelPass pass, NodeNames names, IPAddress address, int mtu, bool carriesIPv6)
{
    public const ushort Port = 4789;
    private const int Overhead = 50, OverheadIPv6 = 70;

    /// <summary>The kernel turns IPv6 off on an interface with a smaller MTU. Larger packets are sent in fragments.</summary>
    public const int SmallestIPv6Mtu = 1280;
    private int _index;

    public IPAddress Address => address;

    /// <summary>Makes sure that the tunnel reaches another node, and returns the number of the device.</summary>
    /// <exception cref="NetlinkException">The kernel refuses the device or an entry.</exception>
    public int Reach(NodeRange other)
    {
        if (_index == 0) _index = Open();
        PhysicalAddress hardware = NodeNames.HardwareOf(other.Address);
        string what = $"the tunnel's end at {other.Address}";
        pass.Ensure(what, other.Address, pass.Has(_index, other.Address, hardware),
            () => pass.Kernel.Send(LinkRequests.TunnelEnd(_index, hardware, other.Address)));
        pass.EnsureNeighbour($"the tunnel's neighbour {other.Pods.BaseAddress} at {other.Address}",
            _index, other.Pods.BaseAddress, hardware);
        return _index;
    }

    private int Open()
    {
        int inner = Math.Max(mtu - (address.AddressFamily == AddressFamily.InterNetwork ? Overhead : OverheadIPv6),
            carriesIPv6 ? SmallestIPv6Mtu : 0);
        KernelLink? link = pass.Links.GetValueOrDefault(names.Tunnel);
        bool isOwn = NodeNames.HardwareOf(address).Equals(link?.Hardware);
        if (link is not null && !isOwn && !IsOfThisMachine(link))
        {
            // The machine had another address when the device was created.
            KernelPass.Delete(pass.Kernel, LinkRequests.Delete(link.Name));
            link = null;
        }
        pass.Ensure($"the tunnel {names.Tunnel}", inner, link is { IsUp: true } && (!isOwn || link.Mtu == inner), () =>
        {
            if (link is null) Create(inner);
            else pass.Kernel.Send(LinkRequests.SetMtu(link.Index, inner), LinkRequests.BringUp(link.Index));
        });
        return link?.Index ?? LinkRequests.IndexOf(pass.Kernel, names.Tunnel)
            ?? throw new NetlinkException(NetlinkException.NoDevice, $"the tunnel {names.Tunnel} was removed at once");
    }

    private bool IsOfThisMachine(KernelLink link) => RouteRequests.ListAddresses(pass.Kernel, "", address.AddressFamily)
        .Any(own => NodeNames.HardwareOf(own.Address).Equals(link.Hardware));

    private void Create(int inner)
    {
        try
        {
            pass.Kernel.Send(
                LinkRequests.CreateTunnel(names.Tunnel, names.TunnelNetwork, address, NodeNames.HardwareOf(address), Port, inner));
        }
        catch (NetlinkException failure) when (failure.Error == NetlinkException.Exists)
        {
            // Another drone of this cluster on this machine has created it in the meantime.
        }
    }
}
