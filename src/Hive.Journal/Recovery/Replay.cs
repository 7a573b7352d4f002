using Hive.Journal.Records;

namespace Hive.Journal.Recovery;

/// <summary>The state of recovery while the segments are replayed.</summary>
internal sealed class Replay
{
    private static readonly ulong LeastEntryBytes = (ulong)RecordFrame.SizeOf(EntryRecord.FixedBytes);

    private Term _termAtHole;
    private bool _tailMayBeReplaced;

    public JournalState State { get; } = new();
    public SortedDictionary<ulong, Segment> Segments { get; } = [];

    /// <summary>The segment in which writing continues. Null: start a new one.</summary>
    public Segment? Current { get; set; }
    public ulong LastSegment { get; set; }
    public ulong LastBatch { get; private set; }

    public bool WasMarked { get; private set; }

    /// <summary>Number of records that should follow the last valid one in its batch.</summary>
    public uint Remaining { get; private set; }

    /// <summary>
    /// The newest index seen in any record. If the record that states the promise is lost, the
    /// promise is at least this index.
    /// </summary>
    public LogIndex Highest { get; private set; }

    /// <summary>Descriptions of the places where durable content is unreadable.</summary>
    public List<string> Holes { get; } = [];

    /// <summary>Upper bound of the indexes that can be lost.</summary>
    public LogIndex MaxLost { get; private set; }

    /// <summary>Index of the newest entry before the first unreadable place.</summary>
    public LogIndex BeforeFirstHole { get; private set; }

    /// <summary>
    /// The newest entry that can be trusted. A newer leader may have replaced the entries before
    /// the first unreadable place, and the lost records may have held the replacement. This is
    /// impossible if those entries have the term that was current before and after that place.
    /// Otherwise no entry of the log is trusted.
    /// </summary>
    public LogIndex Trusted => _tailMayBeReplaced || !HardStateSinceHole || BeforeFirstHole < State.LogStart.Index
        ? State.LogStart.Index
        : BeforeFirstHole;

    /// <summary>
    /// True if a term and vote were read after the last unreadable place. They also state the
    /// promise.
    /// </summary>
    public bool HardStateSinceHole { get; private set; } = true;

    /// <summary>What this member may have acknowledged.</summary>
    public Promise Promise
    {
        get
        {
            if (HardStateSinceHole && State.Promise.IsKnown) return State.Promise;
            ulong most = Math.Max(Math.Max(Highest.Value, MaxLost.Value),
                Math.Max(State.Promise.End.Index.Value, State.LogStart.Index.Value));
            return new Promise(new LogPosition(new LogIndex(most), Term.Zero), IsKnown: false);
        }
    }

    /// <summary>The identity stored in the segments. Null before the first one was read.</summary>
    public JournalIdentity? Identity { get; private set; }

    public bool Take(in RecordFrame frame, ReadOnlySpan<byte> payload, ulong segment, long offset)
    {
        if (frame.Batch < LastBatch) return false;
        if (frame.Kind == RecordKind.SegmentStart && SegmentStart.TryRead(payload, out SegmentStart start)) Identity ??= start.Identity;
        if (!State.Apply(frame, payload, segment, offset)) return false;
        if (frame.Kind is RecordKind.HardState or RecordKind.SegmentStart)
        {
            if (!HardStateSinceHole && State.HardState.Term != _termAtHole) _tailMayBeReplaced = true;
            HardStateSinceHole = true;
        }
        if (frame.Kind == RecordKind.Damage)
        {
            // This record was written when damage was found, and covers everything from the cut on. An unreadable place before the
            // cut is new.
            if (Trusted.Next >= State.Damage!.From) ForgetHoles();
            Highest = State.Damage.To;
        }
        if (frame.Kind == RecordKind.Entry && State.Entries.Last > Highest) Highest = State.Entries.Last;
        WasMarked |= frame.IsMarked;
        LastBatch = frame.Batch;
        Remaining = frame.Remaining;
        return true;
    }

    /// <param name="bytes">Size of the unreadable place. It bounds how many entries may be lost and
    /// acknowledged, if no later record shows a higher index.</param>
    public void Hole(string where, long bytes)
    {
        ulong most = State.LastIndex.Value + (ulong)bytes / LeastEntryBytes;
        if (most > MaxLost.Value) MaxLost = new LogIndex(most);
        if (Holes.Count == 0)
        {
            (BeforeFirstHole, _termAtHole) = (State.LastIndex, State.HardState.Term);
            _tailMayBeReplaced = State.Entries.Find(State.LastIndex)?.Term < _termAtHole;
        }
        Holes.Add(where);
        HardStateSinceHole = false;
    }

    private void ForgetHoles()
    {
        Holes.Clear();
        MaxLost = LogIndex.Zero;
        _tailMayBeReplaced = false;
    }

    /// <summary>
    /// True if an unreadable record is an unfinished write from a crash. Batches are synced one
    /// after another, so only the last one can be unfinished. If a readable record of a later batch
    /// follows, this is damage.
    /// </summary>
    /// <param name="highestBehind">The highest batch number of a readable record after it. Null if
    /// there is none.</param>
    public bool IsTorn(ulong? highestBehind) =>
        highestBehind is not { } highest || highest <= (Remaining > 0 ? LastBatch : LastBatch + 1);
}
