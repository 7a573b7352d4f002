using Hive.Journal.Records;
using Hive.Journal.Recovery;
using Hive.Primitives;

namespace Hive.Journal;

/// <summary>
/// The durable log of one member: its entries, its term and vote, and the position where the log
/// begins. One thread writes; any thread may read at the same time. When <see cref="Write"/>
/// returns Ok, the data is on the device. The README describes the format on disk.
/// </summary>
public sealed class Journal : IDisposable
{
    private readonly Lock _gate = new();
    private readonly IDisk _disk;
    private readonly IFaultPoints _faults;
    private readonly JournalLimits _limits;
    private readonly JournalIdentity _identity;
    private readonly JournalState _state;
    private readonly EndMark? _mark;
    private readonly SortedDictionary<ulong, Segment> _segments;
    private readonly JournalBatch _sealing = new();
    private EntryCopies? _copies;
    private readonly JournalBatch _opening = new();
    private Segment? _current;
    private ulong _lastSegment;
    private ulong _lastBatch;
    private bool _sealed = true;

    internal Journal(IDisk disk, IFaultPoints faults, JournalLimits limits, JournalIdentity identity, Replay replay, EndMark? mark)
    {
        (_disk, _faults, _limits, _identity) = (disk, faults, limits, identity);
        _state = replay.State;
        _segments = replay.Segments;
        _current = replay.Current;
        _lastSegment = replay.LastSegment;
        _mark = mark;
        // Numbers are never used twice, so that an old copy of the journal always ends before the mark.
        _lastBatch = Math.Max(replay.LastBatch, mark?.Batch ?? 0);
    }

    /// <summary>The newest durable term and vote.</summary>
    public HardState HardState
    {
        get
        {
            lock (_gate) return _state.HardState;
        }
    }

    /// <summary>
    /// The position after which the log begins, or (0, 0) if it begins with the first entry.
    /// </summary>
    public LogPosition LogStart
    {
        get
        {
            lock (_gate) return _state.LogStart;
        }
    }

    /// <summary>Index of the newest entry, or of <see cref="LogStart"/> if there is none.</summary>
    public LogIndex LastIndex
    {
        get
        {
            lock (_gate) return _state.LastIndex;
        }
    }

    /// <summary>Damage that is not yet marked as repaired. Null if there is none.</summary>
    public JournalDamage? Damage
    {
        get
        {
            lock (_gate) return _state.Damage is { } damage ? damage with { Promise = _state.Promise } : null;
        }
    }

    /// <summary>Number of durable writes since the journal was opened.</summary>
    public long Batches { get; private set; }

    /// <summary>Size of all files in bytes.</summary>
    public long SizeBytes
    {
        get
        {
            lock (_gate)
            {
                long sum = 0;
                foreach (Segment segment in _segments.Values) sum += segment.File.Length;
                return sum;
            }
        }
    }

    /// <summary>
    /// Opens the journal below the disk's root, or creates an empty one. Removes an unfinished
    /// write at the end and checks for damage.
    /// </summary>
    /// <param name="mark">Follows each batch. It is set to "lost" if the journal ends before it.</param>
    public static JournalOpening Open(
        IDisk disk, JournalIdentity identity, JournalLimits limits, IFaultPoints faults, EndMark? mark = null) =>
        new JournalRecovery(disk, identity, limits, faults, mark).Run();

    /// <summary>The paths of the journal's segments.</summary>
    public static IEnumerable<string> Files(IDisk disk) =>
        disk.List(Segment.Directory).Where(name => Segment.TryParse(name, out _)).Select(name => $"{Segment.Directory}/{name}");

    /// <summary>Term of an entry in the log or of <see cref="LogStart"/>. Null for any other index.</summary>
    public Term? TermAt(LogIndex index)
    {
        lock (_gate) return _state.TermAt(index);
    }

    /// <summary>
    /// For repair: the term of the entry before this one. Returned only if there is damage and a
    /// readable record of exactly this entry is left on the disk, in the log or not. Otherwise
    /// null.
    /// </summary>
    public Term? TermBefore(LogIndex index, Term term)
    {
        lock (_gate) return _copies?.Find(index, term)?.Before;
    }

    /// <summary>For repair: reads that record. Null under the same conditions.</summary>
    /// <exception cref="IOException">The record is no longer readable. The device has lost it since
    /// the journal was opened.</exception>
    public JournalEntry? ReadCopy(LogIndex index, Term term)
    {
        lock (_gate) return _copies?.Find(index, term) is { } copy ? ReadEntry(index, copy.Location) : null;
    }

    /// <summary>
    /// For repair: all readable records of one kind of entry, oldest term first, under the same
    /// conditions. Reads through all records.
    /// </summary>
    public IReadOnlyList<JournalEntry> ReadCopies(byte kind)
    {
        lock (_gate)
        {
            return _copies is null
                ? []
                : [.. _copies.OfKind(kind).Select(id => ReadEntry(id.Index, _copies.Find(id.Index, id.Term)!.Value.Location))];
        }
    }

    /// <summary>
    /// Makes a batch durable with one write and one fdatasync. If there is no space, nothing of the
    /// batch takes effect, and the caller may try the same batch again.
    /// </summary>
    /// <exception cref="IOException">The device failed. Its content is unknown, so the member must
    /// stop.</exception>
    public DiskStatus Write(JournalBatch batch)
    {
        if (batch.IsEmpty) return DiskStatus.Ok;
        batch.Complete(_state);
        return WriteBatch(batch);
    }

    /// <summary>Confirms the last batch by writing term, vote and promise again after it.</summary>
    /// <remarks>Later damage to that batch can then be distinguished from an unfinished write, and
    /// affects only its own entries. The confirmation is synced, because a lost one before a later
    /// batch would look like damage. Call this when the member becomes idle. Does nothing if the
    /// last batch is already confirmed.</remarks>
    public void Seal()
    {
        _mark?.Sync();
        if (_sealed || _current is null) return;
        _sealing.Clear();
        _sealing.Complete(_state);
        if (_current.End + _sealing.Bytes > _current.File.Length) return;
        if (Place(_sealing, _current) != DiskStatus.Ok) return;
        _current.File.SyncData();
        _sealed = true;
    }

    /// <summary>
    /// Reads the entries from <paramref name="from"/> to <paramref name="to"/> (inclusive). Stops
    /// before their data, plus <paramref name="overheadBytes"/> for each, exceeds
    /// <paramref name="limitBytes"/>. Returns at least one entry if it is in the log, and never
    /// skips one.
    /// </summary>
    /// <exception cref="IOException">An entry is no longer readable. The device has lost it since
    /// the journal was opened.</exception>
    public void Read(LogIndex from, LogIndex to, long limitBytes, int overheadBytes, List<JournalEntry> into)
    {
        lock (_gate)
        {
            long bytes = 0;
            for (LogIndex index = from; index <= to; index = index.Next)
            {
                if (_state.Entries.Find(index) is not { IsMissing: false } location) return;
                bytes += location.DataBytes + overheadBytes;
                if (bytes > limitBytes && index > from) return;
                into.Add(ReadEntry(index, location));
            }
        }
    }

    /// <summary>Reads the whole log, a few megabytes at a time. No other thread may write meanwhile.</summary>
    public IEnumerable<JournalEntry> ReadAll()
    {
        const int ReadBytes = 4 << 20;
        var read = new List<JournalEntry>();
        for (LogIndex from = LogStart.Index.Next; from <= LastIndex; from = read[^1].Index.Next)
        {
            read.Clear();
            Read(from, LastIndex, ReadBytes, EntryRecord.FixedBytes, read);
            foreach (JournalEntry entry in read) yield return entry;
        }
    }

    /// <summary>
    /// Deletes segments without live entries. Call it after a LogStart is durable. While damage is
    /// not repaired, all segments are kept, because they may hold copies of lost entries.
    /// </summary>
    public void DeleteObsoleteSegments()
    {
        if (_current is null || Damage is not null) return;
        bool deleted = false;
        while (true)
        {
            Segment first;
            lock (_gate)
            {
                ulong lowest = Math.Min(_state.Entries.LowestSegment() ?? _current.Number, _current.Number);
                first = First(_segments);
                if (first.Number >= lowest) break;
                _segments.Remove(first.Number);
            }
            _faults.Reach(FaultPoint.BeforeSegmentDelete);
            first.Dispose();
            _disk.Delete(Segment.PathOf(first.Number));
            deleted = true;
        }
        if (deleted) _disk.SyncDirectory(Segment.Directory);
    }

    /// <summary>
    /// Records the damage in a new segment and cuts the log there. False if there is no space.
    /// Every opening reports the damage again until it is marked as repaired.
    /// </summary>
    internal bool RecordDamage(JournalDamage damage)
    {
        _current = null;
        // The first record of the new segment becomes durable before the damage record. It must already state the promise, not
        // an undamaged log.
        _state.Owe(damage.Promise);
        var batch = new JournalBatch();
        batch.MarkDamaged(damage);
        return Write(batch) == DiskStatus.Ok;
    }

    /// <summary>Confirms the last batch that was found when the journal was opened.</summary>
    internal void ConfirmTail()
    {
        _sealed = false;
        Seal();
        // A power cut may have left the mark behind. If the segment is full, the confirmation starts a new one.
        if (_sealed) _mark?.Advance(_lastBatch, _limits.BatchesPerMarkSync);
        else if (_mark is not null && _current is not null) WriteBatch(_sealing);
    }

    /// <summary>
    /// All readable entry records of a damaged journal. Kept until the damage is marked as
    /// repaired.
    /// </summary>
    internal void Keep(EntryCopies copies) => _copies = copies;

    public void Dispose()
    {
        foreach (Segment segment in _segments.Values) segment.Dispose();
        _segments.Clear();
    }

    private DiskStatus WriteBatch(JournalBatch batch)
    {
        _faults.Reach(FaultPoint.BeforeBatchWrite);
        bool fits = _current is not null && _current.End + batch.Bytes <= _current.File.Length;
        if (!fits)
        {
            DiskStatus opened = OpenNext(batch.Bytes);
            if (opened != DiskStatus.Ok) return opened;
        }
        Segment target = _current!;
        if (Place(batch, target) != DiskStatus.Ok)
        {
            // A partly written batch must not be read as records later. Continue in a new segment, which states where this one
            // ended.
            _current = null;
            return DiskStatus.NoSpace;
        }
        _faults.Reach(FaultPoint.BeforeBatchSync);
        target.File.SyncData();
        _faults.Reach(FaultPoint.AfterBatchSync);
        _mark?.Advance(_lastBatch, _limits.BatchesPerMarkSync);
        Batches++;
        _sealed = false;
        Learn(batch, target);
        return DiskStatus.Ok;
    }

    private DiskStatus Place(JournalBatch batch, Segment target)
    {
        Span<byte> bytes = batch.Encoded;
        ulong number = _lastBatch + 1;
        for (int i = 0; i < batch.Records.Count; i++)
        {
            JournalBatch.Pending record = batch.Records[i];
            uint remaining = (uint)(batch.Records.Count - 1 - i);
            new RecordFrame(record.Kind, record.PayloadBytes, remaining, number) { IsMarked = _mark?.Memory is not null }
                .Write(bytes[record.Start..], target.Number, target.End + record.Start);
        }
        DiskStatus written = target.File.Write(target.End, bytes);
        if (written != DiskStatus.Ok) return written;
        _lastBatch = number;
        target.End += bytes.Length;
        return DiskStatus.Ok;
    }

    private void Learn(JournalBatch batch, Segment target)
    {
        long start = target.End - batch.Bytes;
        lock (_gate)
        {
            foreach (JournalBatch.Pending record in batch.Records)
            {
                var frame = new RecordFrame(record.Kind, record.PayloadBytes, 0, _lastBatch);
                ReadOnlySpan<byte> payload = batch.Encoded.Slice(record.Start + RecordFrame.HeaderBytes, record.PayloadBytes);
                bool follows = record.Kind != RecordKind.Entry || record.Index <= _state.LastIndex.Next;
                Invariant.Check(follows, $"entry {record.Index} after {_state.LastIndex}");
                bool known = _state.Apply(frame, payload, target.Number, start + record.Start);
                Invariant.Check(known, $"record {record.Kind} at index {record.Index}, log starts after {_state.LogStart.Index}");
            }
            if (_state.Damage is null) _copies = null;
        }
    }

    private DiskStatus OpenNext(int batchBytes)
    {
        Segment? previous = _segments.Count == 0 ? null : Last(_segments);
        ulong number = _lastSegment + 1;
        long size = Math.Max(_limits.SegmentBytes, RecordFrame.SizeOf(SegmentStart.PayloadBytes) + (long)batchBytes);
        DiskStatus created = _disk.Create(Segment.PathOf(number), size, out IDiskFile? file);
        if (created != DiskStatus.Ok) return created;
        _faults.Reach(FaultPoint.SegmentCreated);
        var next = new Segment(number, file!);
        _opening.Clear();
        var hardState = new HardStateRecord(_state.HardState, _state.Promise);
        _opening.StartSegment(new SegmentStart(_identity, number, hardState, _state.LogStart, previous?.Number ?? 0, previous?.End ?? 0));
        if (Place(_opening, next) != DiskStatus.Ok)
        {
            next.Dispose();
            _disk.Delete(Segment.PathOf(number));
            return DiskStatus.NoSpace;
        }
        next.File.SyncData();
        _faults.Reach(FaultPoint.BeforeSegmentDirectorySync);
        _disk.SyncDirectory(Segment.Directory);
        _lastSegment = number;
        lock (_gate) _segments.Add(number, next);
        _current = next;
        return DiskStatus.Ok;
    }

    private JournalEntry ReadEntry(LogIndex index, in EntryLocation location)
    {
        Segment segment = _segments[location.Segment];
        int payloadBytes = EntryRecord.FixedBytes + location.DataBytes;
        byte[] record = new byte[RecordFrame.HeaderBytes + payloadBytes];
        long offset = location.DataOffset - EntryRecord.FixedBytes - RecordFrame.HeaderBytes;
        int read = segment.File.Read(offset, record);
        if (read < record.Length || !RecordFrame.TryRead(record, segment.Number, offset, _limits.RecordBytes, out _))
        {
            throw new IOException($"journal: entry {index} in {Segment.PathOf(segment.Number)} at {offset} is damaged");
        }
        bool isEntry = EntryRecord.TryRead(record.AsSpan(RecordFrame.HeaderBytes), out EntryRecord entry);
        Invariant.Check(isEntry && entry.Index == index && entry.Term == location.Term);
        return new JournalEntry(index, entry.Term, entry.Kind, entry.Stamp,
            record.AsMemory(RecordFrame.HeaderBytes + EntryRecord.FixedBytes));
    }

    private static Segment First(SortedDictionary<ulong, Segment> segments)
    {
        foreach (Segment segment in segments.Values) return segment;
        throw Invariant.Fail("no segment");
    }

    private static Segment Last(SortedDictionary<ulong, Segment> segments)
    {
        Segment? last = null;
        foreach (Segment segment in segments.Values) last = segment;
        return last ?? throw Invariant.Fail("no segment");
    }
}
