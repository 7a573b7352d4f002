using System.Collections.Immutable;
using System.Net;
using Hive.Objects.Contracts;

namespace Hive.Objects;

/// <summary>
/// Everything that one node needs to enforce the cluster's network policies for its own pods.
/// Selectors are already resolved to addresses, because a node may not read the labels of pods on
/// other nodes.
/// </summary>
/// <param name="Pods">The node's pods that at least one policy selects. All other pods accept and
/// open every connection.</param>
/// <param name="Rules">The rules that <paramref name="Pods"/> refer to.</param>
/// <param name="Groups">The groups of pods that <paramref name="Rules"/> refer to.</param>
public sealed record NodePolicies(ImmutableArray<PodPolicies> Pods, ImmutableArray<PolicyRules> Rules, ImmutableArray<PeerGroup> Groups)
{
    /// <summary>No pod on the node is restricted.</summary>
    public static NodePolicies None { get; } = new([], [], []);

    /// <summary>The policies that exceed their namespace's share, and so allow nothing. Null if there is none.</summary>
    public ImmutableArray<RefusedRule>? Refused { get; init; }
}

/// <summary>
/// The rules for one pod. If a list is null, every connection in that direction is allowed.
/// Otherwise at least one rule must allow the connection.
/// </summary>
/// <param name="Uid">The UID by which the node knows the pod. For a static pod this is not the UID
/// of its mirror pod.</param>
public sealed record PodPolicies(string Uid, ImmutableArray<string>? Ingress, ImmutableArray<string>? Egress)
{
    /// <summary>True if <see cref="Ingress"/> also judges the proxy of the pod's own node. An older drone ignores this.</summary>
    public bool BindsOwnProxy { get; init; }
}

/// <summary>The connections that one policy allows in one direction.</summary>
/// <param name="Id">Unique in the cluster, and valid as a name in nftables.</param>
/// <param name="Dns">Transports over which pods may query the cluster's DNS. Only in egress rules.
/// Every node answers DNS queries itself, so there is no DNS pod that a rule could name.</param>
public sealed record PolicyRules(string Id, ImmutableArray<Allowance> Allowed, ImmutableArray<string> Dns)
{
    /// <summary>The policy. Null from an older queen.</summary>
    public RuleOwner? Owner { get; init; }
}

/// <summary>Allows connections with any of these peers on any of these ports.</summary>
/// <param name="Groups">Names of groups of pods.</param>
/// <param name="Blocks">Ranges of IPv4 addresses.</param>
/// <param name="Ports">Ports of the side that accepts the connection. Empty means all ports of all
/// transports.</param>
/// <param name="BlocksIPv6">Ranges of IPv6 addresses. Not part of <paramref name="Blocks"/>, because older drones take all ranges
/// there for IPv4 ones. Null from an older queen.</param>
public sealed record Allowance(
    ImmutableArray<string> Groups, ImmutableArray<AddressBlock> Blocks, ImmutableArray<PortSpan> Ports,
    ImmutableArray<AddressBlock>? BlocksIPv6 = null)
{
    /// <summary>Hive's Ingress on each node is a peer, too. An older drone ignores this.</summary>
    public bool AdmitsIngress { get; init; }

    /// <param name="blocks">Ranges of both families.</param>
    public static Allowance Of(ImmutableArray<string> groups, ImmutableArray<AddressBlock> blocks, ImmutableArray<PortSpan> ports) =>
        new(groups, [.. blocks.Where(block => !IsIPv6(block))], ports, [.. blocks.Where(IsIPv6)]);

    private static bool IsIPv6(AddressBlock block) => block.Cidr.Contains(':', StringComparison.Ordinal);
}

/// <summary>A range of addresses, except for some parts of it.</summary>
public sealed record AddressBlock(string Cidr, ImmutableArray<string> Except)
{
    /// <summary>Every address of both families.</summary>
    public static ImmutableArray<AddressBlock> Everywhere { get; } = [new("0.0.0.0/0", []), new("::/0", [])];

    public bool Contains(IPAddress address) =>
        Read() is var (range, except) && range.Contains(address) && !except.Any(part => part.Contains(address));

    /// <summary>Null if a range is invalid, which earlier releases accepted. Such a block contains no address.</summary>
    public (IPNetwork Range, ImmutableArray<IPNetwork> Except)? Read()
    {
        ImmutableArray<IPNetwork> except = [.. Except.Select(AddressText.Range).OfType<IPNetwork>()];
        return AddressText.Range(Cidr) is { } range && except.Length == Except.Length ? (range, except) : null;
    }
}

/// <summary>A range of ports of one transport, including the last one.</summary>
/// <param name="Transport">In lower case, as nftables writes it.</param>
public sealed record PortSpan(string Transport, int First, int Last);

/// <summary>The sorted addresses of a group of pods.</summary>
/// <param name="Id">Depends only on the selectors, and is valid as a name in nftables.</param>
public sealed record PeerGroup(string Id, ImmutableArray<string> Addresses);
