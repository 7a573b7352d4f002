using System.Net;
using Hive.Objects;

namespace Hive.Network.Encryption;

/// <summary>What the encrypted network needs to know about a node.</summary>
internal sealed record TunnelNode(string Name, IPAddress[] Addresses, IPNetwork[] Ranges, TunnelIdentity? Identity)
{
    public bool IsReady { get; init; }

    /// <summary>True for the drones of this machine. Addresses cannot tell that, because they repeat behind NAT.</summary>
    public bool IsHere { get; init; }

    /// <summary>Of several drones on a machine, the one with the lowest rank carries the machine's own packets.</summary>
    public int Rank { get; init; }

    /// <summary>When a queen created the Node, in Unix seconds. A drone cannot change that.</summary>
    public long Created { get; init; }

    /// <summary>Equal for the drones of one machine, and for machines behind one NAT.</summary>
    public (IPAddress? SeenAt, bool? IsBehindNat) Site => (Identity?.SeenAt, Identity?.IsBehindNat);

    public IPEndPoint? ChosenEndpoint { get; init; }

    /// <summary>True if other nodes cannot begin a handshake with this one.</summary>
    public bool IsHidden => Identity?.IsBehindNat == true && ChosenEndpoint is null;

    /// <summary>Drones of 0.2.0 do not learn the ages of nodes, and choose their relay by rank.</summary>
    public bool KnowsAges => HiveRelease.FromKubernetes(Identity?.Release).Version != "0.2.0";

    public IPEndPoint? Endpoint =>
        ChosenEndpoint ?? (Identity is not null && Addresses is [var first, ..] ? new IPEndPoint(first, Identity.Port) : null);

    public static TunnelNode Of(Node node) => new(
        node.Name, [.. NodeRange.AddressesOf(node).Where(IsUnicast).DistinctBy(address => address.AddressFamily)],
        [.. node.Spec.PodCIDRs.Select(AddressText.Range).OfType<IPNetwork>()], TunnelIdentity.Of(node))
    {
        IsReady = NodeReadiness.IsReady(node),
        Created = TunnelIdentity.Of(node)?.Created ?? long.MaxValue,
        ChosenEndpoint = TunnelIdentity.ChosenEndpoint(node),
    };

    private static bool IsUnicast(IPAddress address) => address.GetAddressBytes() switch
    {
        [var first, _, _, _] => first is not (0 or 127 or >= 224),
        var bytes => bytes[0] is not (0 or 0xff) && address is { IsIPv6LinkLocal: false, ScopeId: 0 },
    };
}
