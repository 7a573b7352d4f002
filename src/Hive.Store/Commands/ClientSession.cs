using System.Collections.Immutable;

namespace Hive.Store;

/// <summary>
/// A client's lease whose deadline only the leader knows, as with a <see cref="SessionOpenCommand"/>. It is a kind of
/// its own, because the leader gives it no time beyond its TTL.
/// </summary>
/// <param name="Opened">The entry that made it a session. It tells the lease from an earlier one with the same id.</param>
public readonly record struct ClientSession(long Seconds, LogIndex Opened)
{
    public const FormatLevel Level = FormatLevel.Histories;
}

/// <summary>Renews leases, and makes client sessions of them. The result is a <see cref="LeaseRenewResult"/>.</summary>
public sealed record ClientSessionAdoptCommand(ImmutableArray<LeaseId> Leases) : Command;

/// <summary>Revokes a client session that has expired. It leaves a later lease with the same id alone.</summary>
public sealed record ClientSessionEndCommand(LeaseId Lease, LogIndex Opened) : Command;
