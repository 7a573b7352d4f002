using System.Collections.Immutable;
using System.Net;
using Hive.Objects.Contracts;

namespace Hive.Network.Services;

/// <summary>Transport of a service port. The lower-case names are those of nftables.</summary>
public enum Transport { Tcp, Udp, Sctp }

/// <summary>One port of one Service, with its current backends.</summary>
public sealed record ServicePortRule
{
    /// <summary><c>namespace/service/port</c>. Unique in a table, and valid as a name in nftables.</summary>
    public required string Name { get; init; }
    public required Transport Transport { get; init; }

    /// <summary>The Service. Null for a rule of the node itself.</summary>
    public RuleOwner? Owner { get; init; }

    /// <summary>Of two rules that ask for the same in the same way, the one with the lower number gets it.</summary>
    public int Seniority { get; init; }

    /// <summary>Addresses for calls from inside the cluster.</summary>
    public ImmutableArray<IPAddress> ClusterAddresses { get; init; } = [];

    /// <summary>Addresses for calls from inside and outside.</summary>
    public ImmutableArray<IPAddress> ExternalAddresses { get; init; } = [];

    /// <summary>
    /// Addresses of the load balancer, for calls from inside and outside. Only clients in
    /// <see cref="SourceRanges"/> may use them.
    /// </summary>
    public ImmutableArray<IPAddress> BalancerAddresses { get; init; } = [];

    /// <summary>Permitted clients of the load balancer's addresses. Empty: see <see cref="RestrictsSources"/>.</summary>
    public ImmutableArray<IPNetwork> SourceRanges { get; init; } = [];

    /// <summary>
    /// True if the Service names permitted clients. If none of its ranges is valid and of this family, no
    /// client is permitted.
    /// </summary>
    public bool RestrictsSources { get; init; }
    public required int Port { get; init; }

    /// <summary>The port on every node that leads to the Service. Zero: none.</summary>
    public int NodePort { get; init; }

    /// <summary>True if <see cref="BalancerAddresses"/> are this node's own.</summary>
    public bool IsOnNode { get; init; }

    /// <summary>True if other nodes may serve <see cref="Port"/> at their own addresses, whether or not this one does.</summary>
    public bool IsBalancedByNodes { get; init; }

    /// <summary>How long a client stays with the same backend. Zero: no affinity.</summary>
    public TimeSpan Affinity { get; init; }

    /// <summary>True if calls to a cluster address may only use backends on this node.</summary>
    public bool InternalLocal { get; init; }

    /// <summary>
    /// True if calls from outside may only use backends on this node. They then keep their source
    /// address.
    /// </summary>
    public bool ExternalLocal { get; init; }

    /// <summary>True if <see cref="ExternalLocal"/> also holds for calls that arrive from outside for a cluster address.</summary>
    public bool IsLocalForAllOutsiders { get; init; }

    /// <summary>
    /// All backends, sorted by address. If there is none, calls are refused at once instead of
    /// timing out.
    /// </summary>
    public required ImmutableArray<Backend> Backends { get; init; }

    /// <summary>
    /// The pods that get the calls to all other ports of <see cref="ClusterAddresses"/>, at the called port.
    /// Null if the Service has no such calls. Only its first rule has them.
    /// </summary>
    public ImmutableArray<Backend>? BackendsOfOtherPorts { get; init; }

    /// <summary>The backends for calls that no traffic policy keeps on this node. Empty only if there are none at all.</summary>
    public ImmutableArray<Backend> PreferredBackends => Backends.RemoveAll(b => b.IsForOthers);

    /// <summary>The backends on this node.</summary>
    public ImmutableArray<Backend> LocalBackends => [.. Backends.Where(b => b.IsLocal)];
}

/// <summary>An endpoint that accepts calls.</summary>
/// <param name="IsLocal">True if it runs on this node.</param>
public readonly record struct Backend(IPAddress Address, int Port, bool IsLocal)
{
    /// <summary>True if the Service's traffic distribution gives this node closer backends.</summary>
    public bool IsForOthers { get; init; }

    public override string ToString() => $"{Address} . {Port}";
}
