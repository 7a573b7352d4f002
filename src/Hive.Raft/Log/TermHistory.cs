using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>
/// The terms of the entries that a snapshot has replaced. With them, a member that returns after a long
/// time can tell whether the snapshot includes the entries that it has applied.
/// </summary>
public sealed class TermHistory
{
    /// <summary>Older terms are forgotten.</summary>
    public const int MaxTerms = 256;

    /// <summary>The first known entry of each term, oldest first.</summary>
    private readonly ImmutableArray<EntryId> _starts;

    private TermHistory(ImmutableArray<EntryId> starts) => _starts = starts;

    /// <summary>Returns the term of an entry in the snapshot, or null if the entry is older than this history.</summary>
    public Term? TermAt(LogIndex index)
    {
        for (int i = _starts.Length - 1; i >= 0; i--)
        {
            if (_starts[i].Index <= index) return _starts[i].Term;
        }
        return null;
    }

    /// <summary>Continues the history of the log's snapshot up to an applied entry.</summary>
    internal static TermHistory Through(RaftLog log, LogIndex end)
    {
        SnapshotMetadata before = log.Snapshot;
        List<EntryId> starts = before.Terms is { } known ? [.. known._starts] : [new EntryId(before.Index, before.Term)];
        LogIndex reached = before.Index;
        while (reached < end && TermOf(log, end) > starts[^1].Term)
        {
            reached = FindNextTerm(log, starts[^1].Term, reached, end);
            starts.Add(new EntryId(reached, TermOf(log, reached)));
        }
        return new TermHistory([.. starts.TakeLast(MaxTerms)]);
    }

    internal static TermHistory Read(ref ByteReader reader)
    {
        ulong count = reader.Number();
        if (count is 0 or > MaxTerms) reader.Fail();
        var starts = ImmutableArray.CreateBuilder<EntryId>();
        for (ulong i = 0; i < count && !reader.Failed; i++)
        {
            var start = new EntryId(reader.Index(), reader.Term());
            bool follows = i == 0 || (start.Index > starts[^1].Index && start.Term > starts[^1].Term);
            if (!follows) reader.Fail();
            starts.Add(start);
        }
        return new TermHistory(starts.ToImmutable());
    }

    internal void Write(ByteWriter writer)
    {
        writer.Number((ulong)_starts.Length);
        foreach (EntryId start in _starts)
        {
            writer.Number(start.Index.Value);
            writer.Number(start.Term.Value);
        }
    }

    /// <summary>Bisects between an entry of the term and an entry of a later one.</summary>
    private static LogIndex FindNextTerm(RaftLog log, Term term, LogIndex within, LogIndex later)
    {
        while (within.Next < later)
        {
            LogIndex middle = within + ((later.Value - within.Value) / 2);
            if (TermOf(log, middle) > term) later = middle;
            else within = middle;
        }
        return later;
    }

    private static Term TermOf(RaftLog log, LogIndex index) =>
        log.TermAt(index) ?? throw Invariant.Fail($"the applied entry {index} has no term");
}
