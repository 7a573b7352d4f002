using System.Collections.Immutable;
using System.Net;
using System.Net.NetworkInformation;
using Hive.Network.Kernel;
using Hive.Platform.Netlink;

namespace Hive.Network.LoadBalancers;

/// <summary>
/// Makes this machine answer for the addresses of load balancers. The addresses are added to the
/// loopback interface, and the kernel then answers ARP requests for them on all other interfaces.
/// The rules for Services, which exist on every node, forward the packets to pods. The addresses
/// stay when the drone stops, like pods and Services.
/// </summary>
internal sealed class AddressAnnouncer(NodeNames names, IPAddress node, Repairs? repairs = null) : IDisposable
{
    private const int LoopbackIndex = 1;
    private readonly NetlinkSocket _kernel = NetlinkSocket.Open();
    private readonly Lock _gate = new();
    private ImmutableArray<IPAddress> _wanted = [];

    /// <summary>Answers for exactly these addresses. Returns null, or what failed and why.</summary>
    public string? Apply(ImmutableArray<IPAddress> wanted)
    {
        lock (_gate)
        {
            _wanted = wanted;
            return Write(wanted, isRepair: false);
        }
    }

    /// <summary>Adds the last wanted addresses again if another program has removed them.</summary>
    public string? Repair()
    {
        lock (_gate) return _wanted.IsEmpty ? null : Write(_wanted, isRepair: true);
    }

    private string? Write(ImmutableArray<IPAddress> wanted, bool isRepair)
    {
        try
        {
            IPAddress[] present = [.. RouteRequests.ListAddresses(_kernel, names.BalancerLabel).Where(a => a.IsOurs)
                .Select(a => a.Address)];
            foreach (IPAddress gone in present.Except(wanted)) _kernel.Send(RouteRequests.RemoveAddress(LoopbackIndex, gone));
            foreach (IPAddress taken in wanted.Except(present))
            {
                _kernel.Send(RouteRequests.AddAddress(LoopbackIndex, taken, names.BalancerLabel));
                Tell(taken);
                if (isRepair) repairs?.Add($"the address {taken}");
            }
            return null;
        }
        catch (NetlinkException failure)
        {
            return failure.Message;
        }
    }

    public void Dispose() => _kernel.Dispose();

    /// <summary>
    /// Announces an address on the segment of the node's own address and on each segment to which
    /// the address belongs.
    /// </summary>
    private void Tell(IPAddress address)
    {
        foreach (NetworkInterface card in NetworkInterface.GetAllNetworkInterfaces())
        {
            UnicastIPAddressInformation[] own = [.. card.GetIPProperties().UnicastAddresses.Where(
                a => a.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork && !IPAddress.IsLoopback(a.Address))];
            if (card.GetPhysicalAddress().GetAddressBytes().Length != 6 || !own.Any(a => a.Address.Equals(node) || IsOnSegment(a, address)))
            {
                continue;
            }
            ArpAnnouncement.Send(card.GetIPProperties().GetIPv4Properties().Index, card.GetPhysicalAddress(), address);
        }
    }

    private static bool IsOnSegment(UnicastIPAddressInformation own, IPAddress address)
    {
        byte[] mask = own.IPv4Mask.GetAddressBytes(), here = own.Address.GetAddressBytes(), there = address.GetAddressBytes();
        return own.PrefixLength < 32 && Enumerable.Range(0, mask.Length).All(i => (here[i] & mask[i]) == (there[i] & mask[i]));
    }
}
