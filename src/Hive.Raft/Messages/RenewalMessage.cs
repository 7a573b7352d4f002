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
