using System.Collections.Immutable;
using Hive.Histories;

namespace Hive.Raft;

/// <summary>
/// The terms of the entries that a snapshot has replaced. With them, a member that returns after a long
/// time can tell whether the snapshot includes the entries that it has applied.
/// </summary>
public sealed class TermHistory
{
    /// <summary>Older terms are forgotten.</summary>
    public const int MaxTerms = 256;

    /// <summary>Is added to the stored count if each term has a time.</summary>
    private const ulong WithTimes = MaxTerms;

    /// <summary>The first known entry of each term, oldest first.</summary>
    private readonly ImmutableArray<Start> _starts;

    private TermHistory(ImmutableArray<Start> starts) => _starts = starts;

    /// <summary>Returns the term of an entry in the snapshot, or null if the entry is older than this history.</summary>
    public Term? TermAt(LogIndex index)
    {
        for (int i = _starts.Length - 1; i >= 0; i--)
        {
            if (_starts[i].Index <= index) return _starts[i].Term;
        }
        return null;
    }

    /// <summary>
    /// True if the entry's term began at another time here. A member that went back in time can vote
    /// twice in one term, so that the term has two leaders with different entries.
    /// </summary>
    internal bool HasOtherLeader(SettledEntry entry)
    {
        WallTime began = BeginOf(entry.Id.Term);
        bool areKnown = began != default && entry.TermBegan != default;
        return areKnown && began != entry.TermBegan;
    }

    /// <summary>Finds the time at which the term of a committed entry began. Returns zero if the log cannot tell.</summary>
    internal static WallTime FindBegin(RaftLog log, EntryId entry)
    {
        SnapshotMetadata snapshot = log.Snapshot;
        if (entry.Term <= snapshot.Term) return snapshot.Terms?.BeginOf(entry.Term) ?? default;
        if (log.TermAt(entry.Index) != entry.Term) return default;
        var earlier = new Term(entry.Term.Value - 1);
        LogIndex first = FindNextTerm(log, earlier, snapshot.Index, entry.Index);
        // A compaction may have removed the true first entry meanwhile.
        return log.TermAt(first.Previous) is null ? default : log.TimeAt(first);
    }

    internal Term LastTerm => _starts[^1].Term;

    /// <summary>Continues the history of the log's snapshot up to an applied entry.</summary>
    internal static TermHistory Through(RaftLog log, LogIndex end) => Of(log.Snapshot).Continue(log, log.Snapshot.Index, end);

    internal static TermHistory Of(SnapshotMetadata snapshot) => snapshot.Terms ?? new([new Start(snapshot.Index, snapshot.Term, default)]);

    /// <summary>Adds the terms of the log after <paramref name="known"/>, which is the last entry of this history.</summary>
    internal TermHistory Continue(RaftLog log, LogIndex known, LogIndex end)
    {
        if (known >= end || TermOf(log, end) == LastTerm) return this;
        List<Start> starts = [.. _starts];
        LogIndex reached = known;
        while (reached < end && TermOf(log, end) > starts[^1].Term)
        {
            reached = FindNextTerm(log, starts[^1].Term, reached, end);
            bool isFirstOfTerm = reached.Previous == known || TermOf(log, reached.Previous) < TermOf(log, reached);
            Invariant.Check(isFirstOfTerm);
            starts.Add(new Start(reached, TermOf(log, reached), log.TimeAt(reached)));
        }
        return new TermHistory([.. starts.TakeLast(MaxTerms)]);
    }

    /// <summary>True if no term begins after this entry.</summary>
    internal bool BeginsBy(LogIndex end) => _starts.All(start => start.Index <= end);

    /// <summary>
    /// Makes one branch of each term, for a comparison with another history. The time of a term's first
    /// entry is part of its id, unless one of the two does not know that time.
    /// </summary>
    internal BranchHistory ToBranches(TermHistory other, LogIndex end)
    {
        HashSet<Term> withoutTime = [.. other._starts.Where(start => start.Time == default).Select(start => start.Term)];
        HistoryBranch ToBranch(Start start)
        {
            const ulong OddMultiplier = 0x9E3779B97F4A7C15;
            ulong time = withoutTime.Contains(start.Term) ? 0 : unchecked((ulong)start.Time.Ticks);
            return new HistoryBranch(unchecked((start.Term.Value * OddMultiplier) + time), (long)start.Index.Value - 1);
        }
        return new BranchHistory([.. _starts.Select(ToBranch)], (long)end.Value);
    }

    internal static TermHistory Read(ref ByteReader reader)
    {
        ulong count = reader.Number();
        bool hasTimes = count > WithTimes;
        if (hasTimes) count -= WithTimes;
        if (count is 0 or > MaxTerms) reader.Fail();
        var starts = ImmutableArray.CreateBuilder<Start>();
        for (ulong i = 0; i < count && !reader.Failed; i++)
        {
            var start = new Start(reader.Index(), reader.Term(), default);
            if (hasTimes) start = start with { Time = new WallTime(unchecked((long)reader.Number())) };
            bool follows = i == 0 || (start.Index > starts[^1].Index && start.Term > starts[^1].Term);
            if (!follows) reader.Fail();
            starts.Add(start);
        }
        return new TermHistory(starts.ToImmutable());
    }

    internal void Write(ByteWriter writer)
    {
        writer.Number(WithTimes + (ulong)_starts.Length);
        foreach (Start start in _starts)
        {
            writer.Number(start.Index.Value);
            writer.Number(start.Term.Value);
            writer.Number(unchecked((ulong)start.Time.Ticks));
        }
    }

    /// <summary>Bisects between an entry of the term and an entry of a later one.</summary>
    private static LogIndex FindNextTerm(RaftLog log, Term term, LogIndex within, LogIndex later)
    {
        while (within.Next < later)
        {
            LogIndex middle = within + ((later.Value - within.Value) / 2);
            if (log.TermAt(middle) > term) later = middle;
            else within = middle;
        }
        return later;
    }

    private static Term TermOf(RaftLog log, LogIndex index) =>
        log.TermAt(index) ?? throw Invariant.Fail($"the applied entry {index} has no term");

    private WallTime BeginOf(Term term) => _starts.FirstOrDefault(start => start.Term == term).Time;

    /// <param name="Time">Zero unless the entry is known to be the first of its term.</param>
    private readonly record struct Start(LogIndex Index, Term Term, WallTime Time);
}
