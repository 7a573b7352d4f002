using System.Net;

namespace Hive.Objects;

/// <summary>
/// A queen sees only one address of a node. Each other address belongs to the machine that has named it first.
/// The age of the Nodes cannot decide that, because an old node could then take any address. Pure.
/// </summary>
public static class AddressClaims
{
    /// <summary>The first internal address of each family.</summary>
    public static IEnumerable<IPAddress> NamedBy(Node node) => Internal(node).DistinctBy(address => address.AddressFamily);

    /// <summary>The addresses that a node holds from now on. It keeps those that it has, and gets those without a rival.</summary>
    public static IPAddress[] Grant(Node node, IPAddress seenAt, IEnumerable<Node> all)
    {
        HashSet<IPAddress> contested =
            [.. all.Where(other => other.Name != node.Name && !seenAt.Equals(TunnelIdentity.Of(other)?.SeenAt)).SelectMany(Internal)];
        contested.ExceptWith(TunnelIdentity.Of(node)?.Held ?? []);
        return [.. NamedBy(node).Where(address => !address.Equals(seenAt) && !contested.Contains(address))];
    }

    private static IEnumerable<IPAddress> Internal(Node node) =>
        from own in node.Status.Addresses
        let address = AddressText.Address(own.Address)
        where own.Type == NodeAddressType.InternalIP && address is not null
        select address;
}
