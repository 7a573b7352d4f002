using System.Net;
using System.Net.Sockets;

namespace Hive.Network.Nftables;

/// <summary>
/// The words of nftables that differ between IPv4 and IPv6. Each family has tables of its own, with
/// the same rules.
/// </summary>
/// <param name="Table">The family of a table, which is also the name of the packet header.</param>
/// <param name="Type">The type of an address in a set.</param>
public sealed record NftFamily(AddressFamily Family, string Table, string Type, string Icmp, string Loopback, string Multicast)
{
    public static readonly NftFamily IPv4 = new(AddressFamily.InterNetwork, "ip", "ipv4_addr", "icmp", "127.0.0.0/8", "224.0.0.0/4");
    public static readonly NftFamily IPv6 = new(AddressFamily.InterNetworkV6, "ip6", "ipv6_addr", "icmpv6", "::1", "ff00::/8");

    public static NftFamily Of(AddressFamily family) => family == AddressFamily.InterNetworkV6 ? IPv6 : IPv4;

    /// <summary>An address as part of a name. Names must not contain colons.</summary>
    public static string InName(IPAddress address) => address.ToString().Replace(':', '-');

    /// <summary>Removes a table. The table is declared first, so a missing one is no error.</summary>
    public string Delete(string table) => $"table {Table} {table}\ndelete table {Table} {table}\n";
}
