using System.Net;
using Hive.Network.Nftables;
using Hive.Network.Services;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>The packet rules for the addresses of the proxy. Pure.</summary>
internal static class AddressRules
{
    public const string HandOverTable = "hand-over";

    /// <summary>
    /// Leads each address to this node's own proxy, which keeps the caller's address. Each node that could
    /// hold it has these rules, so a router with an outdated ARP entry is still served.
    /// </summary>
    public static ServiceTable AddTo(ServiceTable table, Node? own, IPAddress ownAddress)
    {
        if (own is null || NodeProxy.Of(own) is not { } proxy || ownAddress.AddressFamily != table.Family) return table;
        IPAddress[] addresses = [.. proxy.Holdable.Select(AddressText.Address).OfType<IPAddress>()];
        if (addresses.Length == 0 || addresses[0].AddressFamily != table.Family) return table;
        IEnumerable<ServicePortRule> rules = proxy.Ports().Select(port => new ServicePortRule
        {
            Name = $"ingress-address/{port.Name}",
            Transport = Transport.Tcp,
            BalancerAddresses = [.. addresses],
            Port = port.Port,
            Backends = [new Backend(ownAddress, port.Own, true)],
        });
        // The first claim wins, so no Service takes these ports by externalIPs.
        return table with { Rules = [.. rules, .. table.Rules] };
    }

    /// <summary>Sends the packets of connections that this node does not know to the former holder, which answers directly.</summary>
    /// <param name="moves">None removes the rules.</param>
    public static string HandOver(NodeNames names, IReadOnlyList<(IPAddress Address, IPAddress Former)> moves)
    {
        string table = names.Table(HandOverTable), removal = NftFamily.IPv4.Delete(table);
        IEnumerable<string> rules = moves.Select(
            move => $"ip daddr {move.Address} tcp flags & syn == 0 ct state new,invalid fib daddr type local dup to {move.Former} drop");
        return moves.Count == 0 ? removal : removal + $$"""
            table ip {{table}} {
              chain prerouting {
                type filter hook prerouting priority mangle; policy accept;
                {{string.Join('\n', rules)}}
              }
            }

            """;
    }
}
