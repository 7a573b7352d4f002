using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Hive.Platform.Netlink;

/// <summary>A tracked flow. The kernel translates all its packets as it translated the first one.</summary>
/// <param name="From">The client.</param>
/// <param name="To">Where the client sends.</param>
/// <param name="Server">Where the packets arrive.</param>
/// <param name="SeenAs">The client's address as the server sees it.</param>
internal readonly record struct Flow(IPEndPoint From, IPEndPoint To, IPEndPoint Server, IPEndPoint SeenAs, bool IsTcp)
{
    /// <summary>True for a TCP connection whose client has not yet confirmed the server's answer.</summary>
    public bool IsHalfOpen { get; init; }
}

/// <summary>
/// Requests about tracked connections of the kernel (conntrack). They need a socket for
/// <see cref="NetlinkSocket.Netfilter"/>.
/// </summary>
internal static class FlowRequests
{
    private const ushort List = 0x101, Delete = 0x102, Dump = 0x300, Nested = 0x8000;
    private const ushort Original = 1, Reply = 2, Addresses = 1, Ports = 2, SourceAddress = 1, SourceAddressIPv6 = 3,
        Protocol = 1, SourcePort = 2;
    private const ushort Status = 3, ProtocolInfo = 4, TcpInfo = 1, TcpState = 1;
    private const byte Tcp = 6, Udp = 17, SeenReply = 2, SynReceived = 2;

    private enum Handshake { Unanswered, HalfOpen, Done }

    /// <summary>
    /// Removes tracked UDP flows, and TCP connections that are not established. The next packet of
    /// each is then translated again.
    /// </summary>
    /// <param name="includesEstablished">Also removes established connections, which then break.</param>
    public static void Forget(NetlinkSocket socket, AddressFamily addresses, Func<Flow, bool> isStale, bool includesEstablished = false)
    {
        var found = new List<(byte[] Original, Handshake? Listed)>();
        byte family = RouteRequests.NumberOf(addresses);
        ushort source = addresses == AddressFamily.InterNetwork ? SourceAddress : SourceAddressIPv6;
        socket.Ask(new NetlinkMessage(List, Dump, [family, 0, 0, 0]), (_, body) =>
        {
            ReadOnlySpan<byte> original = NetlinkAttributes.Find(body.Span[4..], Original),
                reply = NetlinkAttributes.Find(body.Span[4..], Reply);
            if (NetlinkAttributes.Find(NetlinkAttributes.Find(original, Ports), Protocol) is not [(Tcp or Udp) and var protocol]) return;
            Handshake? handshake = protocol == Tcp && !includesEstablished ? HandshakeOf(body.Span) : null;
            if (handshake == Handshake.Done) return;
            var flow = new Flow(End(original, 0), End(original, 1), End(reply, 0), End(reply, 1), protocol == Tcp);
            if (isStale(flow with { IsHalfOpen = handshake == Handshake.HalfOpen })) found.Add((original.ToArray(), handshake));
        });
        foreach ((byte[] original, Handshake? listed) in found)
        {
            NetlinkMessage About(ushort type) =>
                new NetlinkMessage(type, NewFlags.None, [family, 0, 0, 0]).Add(Original | Nested, original);
            try
            {
                // A long listing leaves time for an answer, and the connection would then break.
                Handshake? now = null;
                if (listed is not null) socket.Ask(About(List), (_, body) => now = HandshakeOf(body.Span));
                if (now == listed) socket.Send(About(Delete));
            }
            catch (NetlinkException gone) when (gone.Error == NetlinkException.NoEntry)
            {
                // The flow has ended in the meantime.
            }
        }

        // The attributes of the destination have the numbers after those of the source.
        IPEndPoint End(ReadOnlySpan<byte> tuple, int side) => new(
            new IPAddress(NetlinkAttributes.Find(NetlinkAttributes.Find(tuple, Addresses), (ushort)(source + side))),
            BinaryPrimitives.ReadUInt16BigEndian(
                NetlinkAttributes.Find(NetlinkAttributes.Find(tuple, Ports), (ushort)(SourcePort + side))));
    }

    /// <summary>Counts the tracked flows of all protocols that each of these clients has begun.</summary>
    public static Dictionary<IPAddress, long> CountByClient(NetlinkSocket socket, IEnumerable<IPAddress> clients)
    {
        Dictionary<IPAddress, long> counts = clients.Distinct().ToDictionary(client => client, _ => 0L);
        // Without a family, the kernel lists all.
        socket.Ask(new NetlinkMessage(List, Dump, [0, 0, 0, 0]), (_, body) =>
        {
            ReadOnlySpan<byte> ends = NetlinkAttributes.Find(NetlinkAttributes.Find(body.Span[4..], Original), Addresses);
            ReadOnlySpan<byte> source = NetlinkAttributes.Find(ends, SourceAddress);
            var client = new IPAddress(source.IsEmpty ? NetlinkAttributes.Find(ends, SourceAddressIPv6) : source);
            if (counts.TryGetValue(client, out long count)) counts[client] = count + 1;
        });
        return counts;
    }

    private static Handshake HandshakeOf(ReadOnlySpan<byte> entry)
    {
        uint status = BinaryPrimitives.ReadUInt32BigEndian(NetlinkAttributes.Find(entry[4..], Status));
        if ((status & SeenReply) == 0) return Handshake.Unanswered;
        ReadOnlySpan<byte> tcp = NetlinkAttributes.Find(NetlinkAttributes.Find(entry[4..], ProtocolInfo), TcpInfo);
        return NetlinkAttributes.Find(tcp, TcpState) is [SynReceived] ? Handshake.HalfOpen : Handshake.Done;
    }
}
