using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Hive.Platform.Netlink;

/// <summary>Reads the state of nftables. Needs a socket for <see cref="NetlinkSocket.Netfilter"/>.</summary>
internal static class NftRequests
{
    private const ushort GetTable = 0xa01, GetChain = 0xa04, GetRule = 0xa07, GetSet = 0xa0a, GetElements = 0xa0d, GetGeneration = 0xa10;
    private const ushort TableName = 1, TableFlags = 2, TableHandle = 4, RuleChain = 2, SetName = 2, Elements = 3, GenerationId = 1;
    private const ushort ChainName = 3, ChainHook = 4, ChainPolicy = 5, Expressions = 4, SetFlags = 3, SetHandle = 16, Dump = 0x300;
    private const int HeaderBytes = 4, Dormant = 1, Anonymous = 1, Dynamic = 0x20;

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

    /// <summary>Reads a table. Entries can be missing or doubled if a transaction is applied meanwhile.</summary>
    public static NftListing List(NetlinkSocket socket, AddressFamily family, string table)
    {
        var listing = new NftListing(HandleOf(socket, family, table));
        AskIfPresent(socket, About(GetChain, Dump, family, table), chain =>
        {
            // The kernel lists the chains of all tables.
            if (Text(chain, TableName) != table) return;
            listing.Add(Text(chain, ChainName), 0, NetlinkAttributes.Find(chain, ChainHook), NetlinkAttributes.Find(chain, ChainPolicy));
        });
        AskIfPresent(socket, About(GetRule, Dump, family, table), rule =>
        {
            string chain = Text(rule, RuleChain);
            int place = listing.Rules[chain] = listing.Rules.GetValueOrDefault(chain) + 1;
            listing.Add(chain, place, NetlinkAttributes.Find(rule, Expressions));
        });
        var named = new List<string>();
        AskIfPresent(socket, About(GetSet, Dump, family, table), set =>
        {
            // The elements of a set inside a rule cannot change. Another set of the same name has another handle.
            listing.Add(Text(set, SetName), 0, NetlinkAttributes.Find(set, SetHandle));
            int flags = NetlinkAttributes.Find(set, SetFlags) is { IsEmpty: false } bits ? BinaryPrimitives.ReadInt32BigEndian(bits) : 0;
            if ((flags & (Anonymous | Dynamic)) == 0) named.Add(Text(set, SetName));
        });
        foreach (string set in named) ListElements(socket, About(GetElements, Dump, family, table).Add(SetName, set), set, listing);
        return listing;
    }

    private static void ListElements(NetlinkSocket socket, NetlinkMessage question, string set, NftListing listing) =>
        AskIfPresent(socket, question, part => NetlinkAttributes.ForEach(NetlinkAttributes.Find(part, Elements), element =>
        {
            listing.Add(set, 0, element);
            listing.Elements[set] = listing.Elements.GetValueOrDefault(set) + 1;
        }));

    private static string Text(ReadOnlySpan<byte> attributes, ushort type) =>
        Encoding.UTF8.GetString(NetlinkAttributes.Find(attributes, type).TrimEnd((byte)0));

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
