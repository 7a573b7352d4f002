using System.Net;
using System.Net.Sockets;

namespace Hive.Platform.Netlink;

/// <summary>A rule that sends packets to a routing table. See ip-rule(8).</summary>
/// <param name="Mark">Zero matches all packets.</param>
internal sealed record KernelRule(
    AddressFamily Family, int Priority, int Table, IPNetwork? From = null, IPNetwork? To = null, int Mark = 0);

/// <summary>Requests about routing rules.</summary>
internal static class RuleRequests
{
    private const ushort NewRule = 32, DeleteRule = 33, GetRule = 34, Dump = 0x300;
    private const ushort Destination = 1, Source = 2, Priority = 6, Mark = 10, Table = 15;
    private const byte ToTable = 1, HeaderBytes = 12;

    public static NetlinkMessage Add(KernelRule rule) => MessageOf(NewRule, NewFlags.Create, rule);

    public static NetlinkMessage Remove(KernelRule rule) => MessageOf(DeleteRule, NewFlags.None, rule);

    /// <summary>The rules of both families that lead to a table. A kernel without such rules has none.</summary>
    public static List<KernelRule> List(NetlinkSocket socket, int table)
    {
        var found = new List<KernelRule>();
        try
        {
            socket.Ask(new NetlinkMessage(GetRule, Dump, new byte[HeaderBytes]), (_, body) => found.Add(Read(body)));
        }
        catch (NetlinkException refused) when (refused.Error == NetlinkException.NotSupported)
        {
            return [];
        }
        return found.FindAll(rule => rule.Table == table);
    }

    private static KernelRule Read(ReadOnlyMemory<byte> body)
    {
        ReadOnlySpan<byte> Find(ushort type) => NetlinkAttributes.Find(body.Span[HeaderBytes..], type);
        IPNetwork? Range(ushort type, int bits) =>
            Find(type).Length is 4 or 16 && IPNetwork.TryParse($"{new IPAddress(Find(type))}/{bits}", out IPNetwork range) ? range : null;

        bool isIPv4 = body.Span[0] == RouteRequests.NumberOf(AddressFamily.InterNetwork);
        return new KernelRule(isIPv4 ? AddressFamily.InterNetwork : AddressFamily.InterNetworkV6,
            RouteRequests.Number(Find(Priority)), RouteRequests.Number(Find(Table)),
            Range(Source, body.Span[2]), Range(Destination, body.Span[1]), RouteRequests.Number(Find(Mark)));
    }

    private static NetlinkMessage MessageOf(ushort type, ushort flags, KernelRule rule)
    {
        byte[] header = [RouteRequests.NumberOf(rule.Family), (byte)(rule.To?.PrefixLength ?? 0), (byte)(rule.From?.PrefixLength ?? 0),
            0, 0, 0, 0, ToTable, 0, 0, 0, 0];
        NetlinkMessage message = new NetlinkMessage(type, flags, header).Add(Priority, rule.Priority).Add(Table, rule.Table);
        if (rule.From is { } from) message.Add(Source, from.BaseAddress);
        if (rule.To is { } to) message.Add(Destination, to.BaseAddress);
        return rule.Mark == 0 ? message : message.Add(Mark, rule.Mark);
    }
}
