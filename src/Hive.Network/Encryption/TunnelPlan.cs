using System.Net;
using Hive.Network.Routes;

namespace Hive.Network.Encryption;

/// <summary>
/// Decides which addresses one node must never call in the clear, and which peer gets each of them.
/// An address without a peer is unreachable. All nodes choose the same relay from the same Nodes. Pure.
/// </summary>
internal sealed class TunnelPlan
{
    public const string Encrypted = "through WireGuard";
    private const int KeepaliveSeconds = 10;

    /// <param name="clusterRanges">Also covers nodes of which this one has not heard yet.</param>
    /// <param name="reserved">Addresses that a node gets only if a queen has seen it there: those of queens and Services.</param>
    public TunnelPlan(string self, IEnumerable<TunnelNode> known, IEnumerable<IPNetwork> clusterRanges, IReadOnlyList<IPNetwork> reserved)
    {
        TunnelNode[] nodes = WithoutSharedKeys([.. known.OrderBy(node => node.Rank).ThenBy(node => node.Name, StringComparer.Ordinal)]);
        TunnelNode? own = nodes.FirstOrDefault(node => node.Name == self);
        Own = own?.Ranges ?? [];
        Here = Widest(nodes.Where(node => node.IsHere).SelectMany(node => node.Ranges));
        Pods = Widest(clusterRanges.Concat(nodes.SelectMany(node => node.Ranges)));
        Connect(own, nodes, AssignAddresses(nodes, reserved));
    }

    /// <summary>The ranges of this node's pods.</summary>
    public IPNetwork[] Own { get; }

    /// <summary>The ranges of all drones of this machine.</summary>
    public IPNetwork[] Here { get; }

    /// <summary>Covers all pods of the cluster.</summary>
    public IPNetwork[] Pods { get; }

    /// <summary>The addresses of the other machines.</summary>
    public List<IPNetwork> Machines { get; } = [];

    /// <summary>The addresses of load balancers. Without the Services' rules, calls to them would leave for another node.</summary>
    public IPNetwork[] Balancers
    {
        get;
        init => field = [.. value.Except(Machines).Where(one => !Pods.Any(range => range.Contains(one.BaseAddress)))];
    } = [];

    public List<TunnelPeer> Peers { get; } = [];

    /// <summary>How each node on another machine is reached, in words.</summary>
    public SortedDictionary<string, string> Ways { get; } = new(StringComparer.Ordinal);

    /// <summary>Fills <see cref="Machines"/>, and returns the addresses that belong to each node beyond doubt.</summary>
    private ILookup<string, IPNetwork> AssignAddresses(TunnelNode[] nodes, IReadOnlyList<IPNetwork> reserved)
    {
        var owned = new List<(string Node, IPNetwork Address)>();
        foreach (var claimants in from node in nodes from address in node.Addresses group node by address)
        {
            IPAddress address = claimants.Key;
            if (claimants.Any(node => node.IsHere) || Pods.Any(range => range.Contains(address))) continue;
            TunnelNode? seen = claimants.FirstOrDefault(node => address.Equals(node.Identity?.SeenAt));
            bool isReserved = reserved.Any(range => range.Contains(address));
            // The pods' calls to a queen without a drone must not end because another node names its address.
            if (isReserved && seen is null && claimants.All(node => node.Identity is not null && node.ChosenEndpoint is null)) continue;
            Machines.Add(AddressRange.Only(address));
            TunnelNode? owner = seen ?? (claimants.ToArray() is [var only] ? only : isReserved ? null : HolderOf(address, [.. claimants]));
            if (owner is not null) owned.Add((owner.Name, AddressRange.Only(address)));
        }
        return owned.ToLookup(one => one.Node, one => one.Address);
    }

    /// <summary>The first drone of the machine that has named the address first. Null if that is in doubt.</summary>
    private static TunnelNode? HolderOf(IPAddress address, TunnelNode[] claimants) =>
        claimants.Where(node => node.Identity?.Held.Contains(address) == true).DistinctBy(node => node.Site).ToArray() is [var holder]
            ? claimants.First(node => node.Site.Equals(holder.Site))
            : null;

    /// <summary>
    /// A relay reads what it forwards, so the oldest machine wins: a node chooses its name and can deny NAT, but cannot grow older.
    /// Of that machine's drones it must be the first, whose device gets the forwarded packets.
    /// </summary>
    private static TunnelNode? RelayOf(TunnelNode[] nodes)
    {
        // All hidden nodes must choose the same relay, also in the middle of an upgrade.
        bool countsAge = nodes.All(node => !node.IsHidden || node.KnowsAges);
        return nodes
            .Where(node => node is { Identity: not null, IsHidden: false, Endpoint: not null })
            .GroupBy(node => (node.IsReady, node.Site))
            .MinBy(machine => (!machine.Key.IsReady, countsAge ? machine.Min(node => node.Created) : 0))?.First();
    }

    private void Connect(TunnelNode? own, TunnelNode[] nodes, ILookup<string, IPNetwork> addresses)
    {
        bool isHidden = own?.IsHidden == true;
        TunnelNode? relay = RelayOf(nodes);
        // Without any relay, two hidden nodes may still be in the same private network.
        TunnelNode CarrierOf(TunnelNode node) => isHidden && node.IsHidden ? relay ?? node : node;

        TunnelNode[] remote = [.. nodes.Where(node => !node.IsHere)];
        foreach (TunnelNode node in remote)
        {
            Ways[node.Name] = node.Identity is null ? "not at all (it has no key of its own for WireGuard)"
                : CarrierOf(node) == node ? Encrypted : $"{Encrypted} and {relay!.Name}";
        }
        int keepalive = own?.Identity?.IsBehindNat == true ? KeepaliveSeconds : 0;
        foreach (var carried in remote.Where(node => node.Identity is not null).GroupBy(CarrierOf))
        {
            TunnelNode peer = carried.Key;
            Peers.Add(new TunnelPeer(peer.Identity!.Key, peer.IsHidden && !isHidden ? null : peer.Endpoint, keepalive,
                [.. carried.SelectMany(node => node.Ranges.Concat(addresses[node.Name])).Except(Here)]));
        }
    }

    /// <summary>The queens refuse a copied key, but an administrator can write one.</summary>
    private static TunnelNode[] WithoutSharedKeys(TunnelNode[] nodes)
    {
        ILookup<string?, TunnelNode> byKey = nodes.ToLookup(node => node.Identity?.Key);
        return [.. nodes.Select(node => byKey[node.Identity?.Key].Count() > 1 ? node with { Identity = null } : node)];
    }

    private static IPNetwork[] Widest(IEnumerable<IPNetwork> ranges)
    {
        var widest = new List<IPNetwork>();
        foreach (IPNetwork range in ranges.OrderBy(range => range.PrefixLength))
        {
            if (!widest.Exists(wider => wider.Contains(range.BaseAddress))) widest.Add(range);
        }
        return [.. widest];
    }
}
