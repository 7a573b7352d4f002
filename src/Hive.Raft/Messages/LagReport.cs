namespace Hive.Raft;

/// <summary>
/// Tells how slowly the sender works, so that a late member can compare itself with the others.
/// Consensus only carries it. Term is zero.
/// </summary>
/// <param name="Ticks">The longest time that the sender's recent work has taken.</param>
/// <param name="WantsAnswer">The receiver answers with its own report.</param>
public sealed record LagReport(MemberId From, MemberId To, ulong Ticks, bool WantsAnswer)
    : RaftMessage(From, To, Term.Zero);
