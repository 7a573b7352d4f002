using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Hive.Platform.Netlink;

/// <summary>Reads the state of nftables. Needs a socket for <see cref="NetlinkSocket.Netfilter"/>.</summary>
internal static class NftRequests
{
    private const ushort GetTable = 0xa01, GetRule = 0xa07, GetElements = 0xa0d, GetGeneration = 0xa10, Dump = 0x300;
    private const ushort TableName = 1, TableFlags = 2, TableHandle = 4, RuleChain = 2, SetName = 2, Elements = 3, GenerationId = 1;
    private const int HeaderBytes = 4, Dormant = 1;

    /// <summary>A number that grows with each transaction of any program in this network namespace.</summary>
    public static uint Generation(NetlinkSocket socket)
    {
        uint generation = 0;
        socket.Ask(new NetlinkMessage(GetGeneration, NewFlags.None, [0, 0, 0, 0]),
            (_, body) => generation = BinaryPrimitives.ReadUInt32BigEndian(NetlinkAttributes.Find(body.Span[HeaderBytes..], GenerationId)));
        return generation;
    }

    /// <summary>
    /// The number of a table. A table that is created again gets a new one. Null if the table is
    /// missing or switched off.
    /// </summary>
    public static ulong? HandleOf(NetlinkSocket socket, AddressFamily family, string table)
    {
        ulong? handle = null;
        AskIfPresent(socket, About(GetTable, NewFlags.None, family, table), attributes =>
        {
            if ((BinaryPrimitives.ReadInt32BigEndian(NetlinkAttributes.Find(attributes, TableFlags)) & Dormant) != 0) return;
            handle = BinaryPrimitives.ReadUInt64BigEndian(NetlinkAttributes.Find(attributes, TableHandle));
        });
        return handle;
    }

    /// <summary>The number of rules in each chain that has any.</summary>
    public static Dictionary<string, int> CountRules(NetlinkSocket socket, AddressFamily family, string table)
    {
        var counts = new Dictionary<string, int>(StringComparer.Ordinal);
        AskIfPresent(socket, About(GetRule, Dump, family, table), attributes =>
        {
            string chain = Encoding.UTF8.GetString(NetlinkAttributes.Find(attributes, RuleChain).TrimEnd((byte)0));
            counts[chain] = counts.GetValueOrDefault(chain) + 1;
        });
        return counts;
    }

    /// <summary>The number of elements in a set or map. Zero if it is missing.</summary>
    public static int CountElements(NetlinkSocket socket, AddressFamily family, string table, string set)
    {
        int count = 0;
        AskIfPresent(socket, About(GetElements, Dump, family, table).Add(SetName, set),
            attributes => count += NetlinkAttributes.Count(NetlinkAttributes.Find(attributes, Elements)));
        return count;
    }

    private static NetlinkMessage About(ushort type, ushort flags, AddressFamily family, string table) =>
        new NetlinkMessage(type, flags, [RouteRequests.NumberOf(family), 0, 0, 0]).Add(TableName, table);

    private static void AskIfPresent(NetlinkSocket socket, NetlinkMessage question, Action<ReadOnlySpan<byte>> take)
    {
        try
        {
            socket.Ask(question, (_, body) => take(body.Span[HeaderBytes..]));
        }
        catch (NetlinkException missing) when (missing.Error == NetlinkException.NoEntry)
        {
            // A missing object has no content.
        }
    }
}
