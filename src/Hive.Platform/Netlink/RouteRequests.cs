using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Hive.Platform.Netlink;

/// <summary>One route.</summary>
/// <param name="Link">Number of the interface. Zero: the kernel chooses.</param>
/// <param name="Unreachable">Refuses packets instead of sending them.</param>
/// <param name="Source">Source address of this machine's own packets.</param>
/// <param name="OnLink">The gateway is on the segment, even if no other route leads to it.</param>
internal sealed record KernelRoute(
    IPNetwork To, int Link = 0, IPAddress? Gateway = null, IPAddress? Source = null, int Metric = 0,
    bool Unreachable = false, bool OnLink = false)
{
    public int Table { get; init; } = RouteRequests.MainTable;
}

/// <summary>How this machine reaches an address.</summary>
/// <param name="IsLocal">The address belongs to this machine.</param>
/// <param name="IsOnSegment">There is no router in between.</param>
internal readonly record struct Reach(bool IsLocal, bool IsOnSegment);

/// <summary>Requests about addresses and routes.</summary>
internal static class RouteRequests
{
    /// <summary>
    /// Marks Hive's routes, as other programs mark theirs (see /etc/iproute2/rt_protos). The kernel
    /// ignores this number.
    /// </summary>
    public const byte Protocol = 72;

    public const byte MainTable = 254;

    private const ushort NewAddress = 20, DeleteAddress = 21, GetAddress = 22, NewRoute = 24, DeleteRoute = 25, GetRoute = 26, Dump = 0x300;
    private const ushort Address = 1, LocalAddress = 2, Label = 3, Lifetimes = 6;
    private const ushort Destination = 1, OutLink = 4, Via = 5, Priority = 6, PreferredSource = 7;
    private const ushort AddressPriority = 9, TableNumber = 15;
    private const byte Universe = 0, ScopeLink = 253, Unicast = 1, Local = 2, RefuseType = 7;

    /// <summary>Use an IPv6 address at once, without asking the segment whether it is in use.</summary>
    private const byte NoDuplicateCheck = 2;
    private const int OnLinkFlag = 4;

    /// <summary>The second byte of RTM_F_FIB_MATCH, which asks for the entry of the routing table.</summary>
    private const byte WholeEntry = 0x20;

    /// <summary>Adds an address to an interface.</summary>
    /// <param name="prefixLength">Null for a network of this address alone.</param>
    /// <param name="leaseSeconds">If set, the kernel removes the address after this time, unless it is added again.</param>
    public static NetlinkMessage AddAddress(
        int link, IPAddress address, string? label = null, int? prefixLength = null, uint? leaseSeconds = null)
    {
        NetlinkMessage message = AddressMessage(NewAddress, NewFlags.CreateOrReplace, link, address, prefixLength).Add(Address, address);
        if (leaseSeconds is { } seconds) message = message.Add(Lifetimes, MemoryMarshal.AsBytes<uint>([seconds, seconds, 0, 0]));
        if (label is null) return message;
        return address.AddressFamily == AddressFamily.InterNetwork
            ? message.Add(Label, label)
            : message.Add(AddressPriority, PriorityOf(label));
    }

    /// <summary>Removes an address of IPv4 whatever its prefix length is.</summary>
    public static NetlinkMessage RemoveAddress(int link, IPAddress address) =>
        AddressMessage(DeleteAddress, NewFlags.None, link, address, prefixLength: null);

    /// <summary>Adds an address that the kernel removes after some seconds, unless it is added again.</summary>
    public static NetlinkMessage LeaseAddress(int link, IPAddress address, uint seconds) =>
        AddAddress(link, address, leaseSeconds: seconds);

    public static NetlinkMessage Add(KernelRoute route, ushort flags) => RouteMessage(NewRoute, flags, route);

    public static NetlinkMessage Remove(KernelRoute route) => RouteMessage(DeleteRoute, NewFlags.None, route);

    /// <summary>This machine's addresses of one family. <c>IsOurs</c> is true for those with the label.</summary>
    public static IReadOnlyList<(IPAddress Address, bool IsOurs, int Link)> ListAddresses(
        NetlinkSocket socket, string label, AddressFamily family = AddressFamily.InterNetwork)
    {
        var found = new List<(IPAddress, bool, int)>();
        socket.Ask(new NetlinkMessage(GetAddress, Dump, [NumberOf(family), 0, 0, 0, 0, 0, 0, 0]), (_, body) =>
        {
            ReadOnlySpan<byte> attributes = body.Span[8..];
            // The kernel reports an IPv6 address without a peer only once.
            ReadOnlySpan<byte> address = NetlinkAttributes.Find(attributes, LocalAddress) is { IsEmpty: false } own
                ? own
                : NetlinkAttributes.Find(attributes, Address);
            if (address.Length != BytesOf(family)) return;
            found.Add((new IPAddress(address), family == AddressFamily.InterNetwork
                ? Encoding.UTF8.GetString(NetlinkAttributes.Find(attributes, Label).TrimEnd((byte)0)) == label
                : Number(NetlinkAttributes.Find(attributes, AddressPriority)) == PriorityOf(label), Number(body.Span[4..8])));
        });
        return found;
    }

    /// <summary>Hive's routes of one family, of one metric or of all.</summary>
    public static IReadOnlyList<KernelRoute> List(
        NetlinkSocket socket, int? metric, AddressFamily family = AddressFamily.InterNetwork, int table = MainTable)
    {
        var found = new List<KernelRoute>();
        socket.Ask(new NetlinkMessage(GetRoute, Dump, [NumberOf(family), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]), (_, body) =>
        {
            ReadOnlySpan<byte> header = body.Span, attributes = body.Span[12..];
            ReadOnlySpan<byte> to = NetlinkAttributes.Find(attributes, Destination);
            if (header[5] != Protocol || to.Length != BytesOf(family)) return;
            if (Number(NetlinkAttributes.Find(attributes, TableNumber)) != table) return;
            int priority = Number(NetlinkAttributes.Find(attributes, Priority));
            if (metric is { } wanted && priority != wanted) return;
            ReadOnlySpan<byte> gateway = NetlinkAttributes.Find(attributes, Via),
                source = NetlinkAttributes.Find(attributes, PreferredSource);
            found.Add(new KernelRoute(new IPNetwork(new IPAddress(to), header[1]), Number(NetlinkAttributes.Find(attributes, OutLink)),
                gateway.Length == to.Length ? new IPAddress(gateway) : null, source.Length == to.Length ? new IPAddress(source) : null,
                priority, header[7] == RefuseType,
                (MemoryMarshal.Read<int>(header[8..]) & OnLinkFlag) != 0)
            { Table = table });
        });
        return found;
    }

    /// <summary>The networks to which other programs have a route in the main table. The default route is not among them.</summary>
    public static IReadOnlyList<IPNetwork> ListOtherNetworks(NetlinkSocket socket, AddressFamily family)
    {
        var found = new List<IPNetwork>();
        socket.Ask(new NetlinkMessage(GetRoute, Dump, [NumberOf(family), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]), (_, body) =>
        {
            ReadOnlySpan<byte> header = body.Span, attributes = body.Span[12..];
            ReadOnlySpan<byte> to = NetlinkAttributes.Find(attributes, Destination);
            if (header[5] == Protocol || header[7] != Unicast || to.Length != BytesOf(family)) return;
            if (Number(NetlinkAttributes.Find(attributes, TableNumber)) != MainTable) return;
            found.Add(new IPNetwork(new IPAddress(to), header[1]));
        });
        return found;
    }

    /// <summary>Asks the kernel for the route to an address. Null if there is none.</summary>
    public static Reach? Find(NetlinkSocket socket, IPAddress address)
    {
        Reach? reach = null;
        try
        {
            socket.Ask(new NetlinkMessage(GetRoute, NewFlags.None,
                [NumberOf(address.AddressFamily), BitsOf(address), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]).Add(Destination, address), (_, body) =>
                    reach = body.Span[7] == RefuseType
                        ? null
                        : new Reach(body.Span[7] == Local, NetlinkAttributes.Find(body.Span[12..], Via).IsEmpty));
        }
        catch (NetlinkException)
        {
            // Unreachable, prohibited or without a route: all are treated alike.
            return null;
        }
        return reach;
    }

    /// <summary>
    /// True if the address belongs to this machine, or if another program routes it by a prefix of at
    /// least this length.
    /// </summary>
    public static bool IsInUse(NetlinkSocket socket, IPAddress address, int prefixLength)
    {
        bool isInUse = false;
        try
        {
            socket.Ask(new NetlinkMessage(GetRoute, NewFlags.None,
                [NumberOf(address.AddressFamily), BitsOf(address), 0, 0, 0, 0, 0, 0, 0, WholeEntry, 0, 0]).Add(Destination, address),
                (_, body) => isInUse = body.Span[7] == Local || (body.Span[5] != Protocol && body.Span[1] >= prefixLength));
        }
        catch (NetlinkException)
        {
            // No route leads there.
            return false;
        }
        return isInUse;
    }

    public static byte NumberOf(AddressFamily family) => (byte)(family == AddressFamily.InterNetwork ? 2 : 10);

    private static int BytesOf(AddressFamily family) => family == AddressFamily.InterNetwork ? 4 : 16;

    private static byte BitsOf(IPAddress address) => (byte)(BytesOf(address.AddressFamily) * 8);

    /// <summary>IPv6 addresses have no labels. The priority of their route, which has no effect on a loopback interface, takes its place.</summary>
    private static int PriorityOf(string label) =>
        BinaryPrimitives.ReadInt32LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(label))) & int.MaxValue;

    public static int Number(ReadOnlySpan<byte> value) => value.Length == 4 ? MemoryMarshal.Read<int>(value) : 0;

    private static NetlinkMessage AddressMessage(ushort type, ushort flags, int link, IPAddress address, int? prefixLength = null)
    {
        byte[] header = [NumberOf(address.AddressFamily), (byte)(prefixLength ?? BitsOf(address)),
            address.AddressFamily == AddressFamily.InterNetwork ? (byte)0 : NoDuplicateCheck, Universe, 0, 0, 0, 0];
        MemoryMarshal.Write(header.AsSpan(4), link);
        return new NetlinkMessage(type, flags, header).Add(LocalAddress, address);
    }

    private static NetlinkMessage RouteMessage(ushort type, ushort flags, KernelRoute route)
    {
        byte scope = route.Unreachable || route.Gateway is not null ? Universe : ScopeLink;
        byte[] header = [NumberOf(route.To.BaseAddress.AddressFamily), (byte)route.To.PrefixLength, 0, 0, MainTable, Protocol, scope,
            route.Unreachable ? RefuseType : Unicast, 0, 0, 0, 0];
        if (route.OnLink) header[8] = OnLinkFlag;
        NetlinkMessage message = new NetlinkMessage(type, flags, header).Add(Destination, route.To.BaseAddress);
        if (route.Table != MainTable) message.Add(TableNumber, route.Table);
        if (route.Link != 0) message.Add(OutLink, route.Link);
        if (route.Gateway is { } gateway) message.Add(Via, gateway);
        if (route.Source is { } source) message.Add(PreferredSource, source);
        if (route.Metric != 0) message.Add(Priority, route.Metric);
        return message;
    }
}
