using Hive.Histories;

namespace Hive.Raft;

/// <summary>What a member tells a peer about its log, so that both can compare their histories. Immutable.</summary>
/// <param name="Term">The member's current term.</param>
/// <param name="Leader">The leader that it knows in that term, or none.</param>
/// <param name="Branches">Each term of the log is one branch. The time of its first entry tells two leaders of one term apart.</param>
/// <param name="End">The last entry.</param>
/// <param name="Committed">The last entry that the member knows to be committed.</param>
/// <param name="Members">The membership at <paramref name="Committed"/>.</param>
/// <param name="MembersSince">The first known entry with these members. It is the snapshot's entry if they are older.</param>
public sealed record LogSummary(
    Term Term, MemberId Leader, TermHistory Branches, LogIndex End, LogIndex Committed, Membership Members, LogIndex MembersSince)
{
    public ClusterEpoch Epoch => Members.Epoch;

    /// <summary>Compares this log up to <paramref name="end"/> with the log of a holder up to <paramref name="holderEnd"/>.</summary>
    internal HistoryComparison Compare(LogIndex end, LogSummary holder, LogIndex holderEnd)
    {
        BranchHistory own = Branches.ToBranches(holder.Branches, End).Through((long)end.Value);
        BranchHistory held = holder.Branches.ToBranches(Branches, holder.End).Through((long)holderEnd.Value);
        return own.Compare(held);
    }

    /// <summary>True if this log is known to lack an entry that the holder has up to <paramref name="holderEnd"/>.</summary>
    internal bool Lacks(LogSummary holder, LogIndex holderEnd) => Compare(End, holder, holderEnd).Relation == HistoryRelation.Forked;

    /// <summary>True if the committed part of this log is known to lack a committed entry of the holder.</summary>
    internal bool LacksCommitted(LogSummary holder) => Compare(Committed, holder, holder.Committed).Relation == HistoryRelation.Forked;

    internal static LogSummary Read(ref ByteReader reader)
    {
        var summary = new LogSummary(
            reader.Term(), reader.Member(), TermHistory.Read(ref reader), reader.Index(), reader.Index(),
            RaftCodec.ReadMembership(ref reader), reader.Index());
        bool isOrdered = summary.MembersSince <= summary.Committed && summary.Committed <= summary.End;
        if (!isOrdered || !summary.Branches.BeginsBy(summary.End)) reader.Fail();
        return summary;
    }

    internal void Write(ByteWriter writer)
    {
        writer.Number(Term.Value);
        writer.Number(Leader.Value);
        Branches.Write(writer);
        writer.Number(End.Value);
        writer.Number(Committed.Value);
        RaftCodec.WriteMembership(Members, writer);
        writer.Number(MembersSince.Value);
    }
}

/// <summary>Tells a peer the sender's history. Term is zero.</summary>
public sealed record HistoryReport(MemberId From, MemberId To, LogSummary Log, bool WantsAnswer) : RaftMessage(From, To, Term.Zero);
