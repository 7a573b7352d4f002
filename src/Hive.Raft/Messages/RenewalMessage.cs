using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>A message about sessions. Consensus only carries it. Term is zero.</summary>
/// <param name="Batch">Identifies the renewals at the member that has received them.</param>
public abstract record RenewalMessage(MemberId From, MemberId To, ReadContext Batch, ImmutableArray<LeaseId> Sessions)
    : RaftMessage(From, To, Term.Zero);

/// <summary>Renewals that are forwarded to the leader.</summary>
public sealed record RenewalRequest(MemberId From, MemberId To, ReadContext Batch, ImmutableArray<LeaseId> Sessions)
    : RenewalMessage(From, To, Batch, Sessions);

/// <summary>The sessions of a request that the leader has renewed.</summary>
public sealed record RenewalResponse(MemberId From, MemberId To, ReadContext Batch, ImmutableArray<LeaseId> Sessions)
    : RenewalMessage(From, To, Batch, Sessions);

/// <summary>Asks the leader for the time that client sessions have left.</summary>
/// <param name="Renews">The leader first gives each of them its full time.</param>
public sealed record LeaseRequest(MemberId From, MemberId To, ReadContext Batch, ImmutableArray<LeaseId> Sessions, bool Renews)
    : RenewalMessage(From, To, Batch, Sessions);

/// <summary>Answers some or all leases of a <see cref="LeaseRequest"/>.</summary>
/// <param name="Seconds">For each lease the whole seconds that it has left, or <see cref="NoSession"/>.</param>
public sealed record LeaseResponse(
    MemberId From, MemberId To, ReadContext Batch, ImmutableArray<LeaseId> Sessions, ImmutableArray<long> Seconds)
    : RenewalMessage(From, To, Batch, Sessions)
{
    /// <summary>The lease does not exist, or is no client session.</summary>
    public const long NoSession = -1;
}
