using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform.Netlink;

/// <summary>A network interface.</summary>
/// <param name="Options">The values of its IPv4 options, in the order of linux/ip.h.</param>
internal sealed record KernelLink(int Index, string Name, bool IsUp, int Mtu, PhysicalAddress Hardware, int[] Options)
{
    /// <param name="option">The number in linux/ip.h, from 1.</param>
    public bool Has(ushort option) => Options.ElementAtOrDefault(option - 1) != 0;
}

/// <summary>A permanent neighbour, or the other end of a tunnel.</summary>
internal sealed record KernelNeighbour(int Link, IPAddress Address, PhysicalAddress Hardware);

/// <summary>Requests about network interfaces and their neighbours.</summary>
internal static class LinkRequests
{
    private const ushort NewLink = 16, DeleteLink = 17, GetLink = 18, SetLink = 19, NewNeighbour = 28, GetNeighbour = 30, Dump = 0x300;
    private const ushort HardwareAddress = 1, Name = 3, Mtu = 4, Info = 18, Families = 26, NamespaceFile = 28;
    private const ushort InfoKind = 1, InfoData = 2, VethPeer = 1;
    private const ushort VxlanId = 1, VxlanLocal = 4, VxlanLocalIPv6 = 17, VxlanLearning = 7, VxlanPort = 15;
    private const ushort NeighbourAddress = 1, NeighbourHardware = 2;
    private const int Up = 1;
    private const ushort Permanent = 0x80, NoArp = 0x40;
    private const byte Inet = 2, Inet6 = 10, Bridge = 7, Self = 2;

    /// <summary>
    /// Creates a pair of connected interfaces: one here, which is up, and its peer in another
    /// namespace, which is down. A peer cannot be up before the pair is complete.
    /// </summary>
    public static NetlinkMessage CreatePair(
        string name, PhysicalAddress hardware, string peerName, PhysicalAddress peerHardware, SafeFileHandle peerNamespace, int mtu) =>
        new NetlinkMessage(NewLink, NewFlags.CreateOnly, Header(0, Up))
            .Add(Name, name).Add(HardwareAddress, hardware.GetAddressBytes()).Add(Mtu, mtu)
            .Nest(Info, info => info.Add(InfoKind, "veth").Nest(InfoData, data => data.Nest(VethPeer, peer => peer
                .Add(Name, peerName).Add(HardwareAddress, peerHardware.GetAddressBytes()).Add(Mtu, mtu)
                .Add(NamespaceFile, (int)peerNamespace.DangerousGetHandle()), Header(0, 0))));

    /// <summary>A VXLAN device without automatic learning. It sends only to configured neighbours.</summary>
    public static NetlinkMessage CreateTunnel(string name, int network, IPAddress local, PhysicalAddress hardware, ushort port, int mtu) =>
        new NetlinkMessage(NewLink, NewFlags.CreateOnly, Header(0, Up))
            .Add(Name, name).Add(HardwareAddress, hardware.GetAddressBytes()).Add(Mtu, mtu)
            .Nest(Info, info => info.Add(InfoKind, "vxlan").Nest(InfoData, data => data
                .Add(VxlanId, network).Add(local.AddressFamily == AddressFamily.InterNetwork ? VxlanLocal : VxlanLocalIPv6, local)
                .Add(VxlanLearning, [0]).AddPort(VxlanPort, port)));

    public static NetlinkMessage CreateWireGuard(string name) =>
        new NetlinkMessage(NewLink, NewFlags.CreateOnly, Header(0, 0)).Add(Name, name).Nest(Info, info => info.Add(InfoKind, "wireguard"));

    /// <summary>Sets IPv4 options of the interface, by their numbers in linux/ip.h.</summary>
    public static NetlinkMessage Configure(string name, params ReadOnlySpan<(ushort Switch, int Value)> switches)
    {
        var configuration = switches.ToArray();
        return new NetlinkMessage(SetLink, NewFlags.None, Header(0, 0)).Add(Name, name)
            .Nest(Families, families => families.Nest(Inet, inet => inet.Nest(1, values =>
            {
                foreach ((ushort number, int value) in configuration) values.Add(number, value);
            })));
    }

    public static NetlinkMessage BringUp(int index) => new(NewLink, NewFlags.None, Header(index, Up));

    public static NetlinkMessage SetMtu(int index, int mtu) => new NetlinkMessage(NewLink, NewFlags.None, Header(index, 0)).Add(Mtu, mtu);

    public static NetlinkMessage Delete(string name) => new NetlinkMessage(DeleteLink, NewFlags.None, Header(0, 0)).Add(Name, name);

    /// <summary>Sets the hardware address of a neighbour, so that no request on the segment is needed.</summary>
    public static NetlinkMessage Neighbour(int link, IPAddress address, PhysicalAddress hardware) =>
        new NetlinkMessage(NewNeighbour, NewFlags.CreateOrReplace,
            NeighbourHeader(address.AddressFamily == AddressFamily.InterNetwork ? Inet : Inet6, link, Permanent, 0))
            .Add(NeighbourAddress, address).Add(NeighbourHardware, hardware.GetAddressBytes());

    /// <summary>Sets the machine through which a tunnel reaches a hardware address.</summary>
    public static NetlinkMessage TunnelEnd(int link, PhysicalAddress hardware, IPAddress machine) =>
        new NetlinkMessage(NewNeighbour, NewFlags.CreateOrReplace, NeighbourHeader(Bridge, link, Permanent | NoArp, Self))
            .Add(NeighbourHardware, hardware.GetAddressBytes()).Add(NeighbourAddress, machine);

    /// <summary>The interface's number. Null if there is none with this name.</summary>
    public static int? IndexOf(NetlinkSocket socket, string name)
    {
        int? index = null;
        try
        {
            socket.Ask(new NetlinkMessage(GetLink, NewFlags.None, Header(0, 0)).Add(Name, name),
                (_, body) => index = MemoryMarshal.Read<int>(body.Span[4..]));
        }
        catch (NetlinkException missing) when (missing.Error == NetlinkException.NoDevice)
        {
            return null;
        }
        return index;
    }

    public static IReadOnlyList<KernelLink> List(NetlinkSocket socket)
    {
        var found = new List<KernelLink>();
        socket.Ask(new NetlinkMessage(GetLink, Dump, Header(0, 0)), (_, body) =>
        {
            ReadOnlySpan<byte> attributes = body.Span[16..],
                options = NetlinkAttributes.Find(NetlinkAttributes.Find(NetlinkAttributes.Find(attributes, Families), Inet), 1);
            found.Add(new KernelLink(
                MemoryMarshal.Read<int>(body.Span[4..]), Encoding.UTF8.GetString(NetlinkAttributes.Find(attributes, Name).TrimEnd((byte)0)),
                (MemoryMarshal.Read<int>(body.Span[8..]) & Up) != 0, MemoryMarshal.Read<int>(NetlinkAttributes.Find(attributes, Mtu)),
                new PhysicalAddress(NetlinkAttributes.Find(attributes, HardwareAddress).ToArray()),
                MemoryMarshal.Cast<byte, int>(options).ToArray()));
        });
        return found;
    }

    /// <summary>The permanent neighbours of both families, and the other ends of all tunnels.</summary>
    public static HashSet<KernelNeighbour> ListNeighbours(NetlinkSocket socket)
    {
        var found = new HashSet<KernelNeighbour>();
        foreach (byte family in (ReadOnlySpan<byte>)[0, Bridge])
        {
            socket.Ask(new NetlinkMessage(GetNeighbour, Dump, NeighbourHeader(family, 0, 0, 0)), (_, body) =>
            {
                ReadOnlySpan<byte> attributes = body.Span[12..], address = NetlinkAttributes.Find(attributes, NeighbourAddress);
                if ((MemoryMarshal.Read<ushort>(body.Span[8..]) & Permanent) == 0 || address.Length is not (4 or 16)) return;
                found.Add(new KernelNeighbour(MemoryMarshal.Read<int>(body.Span[4..]), new IPAddress(address),
                    new PhysicalAddress(NetlinkAttributes.Find(attributes, NeighbourHardware).ToArray())));
            });
        }
        return found;
    }

    private static byte[] Header(int index, int flags)
    {
        byte[] header = new byte[16];
        MemoryMarshal.Write(header.AsSpan(4), index);
        MemoryMarshal.Write(header.AsSpan(8), flags);
        MemoryMarshal.Write(header.AsSpan(12), flags);
        return header;
    }

    private static byte[] NeighbourHeader(byte family, int link, ushort state, byte flags)
    {
        byte[] header = new byte[12];
        header[0] = family;
        MemoryMarshal.Write(header.AsSpan(4), link);
        MemoryMarshal.Write(header.AsSpan(8), state);
        header[10] = flags;
        return header;
    }
}
