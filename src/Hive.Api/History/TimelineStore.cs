using Hive.Platform;
using Hive.Timeline;
using Microsoft.Extensions.Logging;

namespace Hive.Api.History;

/// <summary>
/// The records of a queen: their files, their index, and the revisions that they cover. One thread
/// changes it, and any thread reads it. No lock is held while the disk is used.
/// </summary>
internal sealed class TimelineStore(string folder, string cluster, ILogger log) : IRecordSource
{
    private const int BufferBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly SegmentFiles _files = new(folder);
    private readonly SortedDictionary<int, SegmentState> _segments = [];
    private readonly HashSet<int> _unsynced = [];
    private TimelineIndex _index = new();
    private int _active, _lastNumber, _unreadable;
    private long _bytes;

    public Coverage Coverage { get; private set; } = Coverage.None;

    /// <inheritdoc cref="TimelineState.EncryptedWith"/>
    public string EncryptedWith { get; set; } = "";

    /// <summary>A file gets no more records when it has this size.</summary>
    public long SegmentBytes { get; set; } = 32 << 20;

    /// <summary>The size of the files.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public bool HasUnsynced => _unsynced.Count > 0;

    /// <summary>Reads the index. What the function returns must not be lazy.</summary>
    public T Look<T>(Func<TimelineIndex, T> look)
    {
        lock (_gate) return look(_index);
    }

    public (Slot? Last, Slot? Next) VersionsAround(string key, long revision) => Look(index => index.VersionsAround(key, revision));

    public Slot? ThinningOf(string key) => Look(index => index.ThinningOf(key));

    public IReadOnlyList<string> KeysIn(string start, string limit) => Look(index => index.KeysIn(start, limit).ToArray());

    /// <summary>Like <see cref="Load"/>, for requests: a failing disk is logged, and yields no record.</summary>
    public TimelineRecord? Read(Slot slot)
    {
        try
        {
            return Load(slot);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            if (Interlocked.Exchange(ref _unreadable, slot.Place.Segment) != slot.Place.Segment) log.TimelineFails(folder, failed.Message);
            return null;
        }
    }

    /// <summary>Null for a damaged record. Its revision becomes a gap, which other queens can fill.</summary>
    public TimelineRecord? Load(Slot slot)
    {
        while (true)
        {
            if (_files.Read(slot.Place) is { } record && record.Head.Position == slot.Position) return record;
            long length = _files.LengthOf(slot.Place.Segment);
            lock (_gate)
            {
                // The record may have been moved or dropped since the caller found it.
                if (_index.Find(slot.Position) is not { } present || present.Type != slot.Type) return null;
                if (present != slot)
                {
                    slot = present;
                    continue;
                }
                Lose(length < slot.Place.Offset + slot.Place.Length ? SlotsBeyond(slot.Place.Segment, length) : [slot]);
            }
            log.TimelineDamaged(_files.PathOf(slot.Place.Segment));
            return null;
        }
    }

    /// <summary>Reads the folder. New records go to a new file, so a torn end is never written to.</summary>
    /// <exception cref="UnknownFormatException">A later version wrote the files. They are left alone.</exception>
    public void Open()
    {
        PrivateFiles.CreateFolder(folder);
        TimelineState? state = TimelineState.Load(folder);
        int[] present = _files.List();
        if (state is null && File.Exists(Path.Combine(folder, TimelineState.FileName))) log.TimelineDamaged(TimelineState.FileName);
        if (state is not null && state.Cluster != cluster)
        {
            log.TimelineDiverged(0);
            Clear();
            return;
        }
        var found = new List<(RecordHead Head, Place Place)>();
        Dictionary<int, SegmentState> known = (state?.Segments ?? []).DistinctBy(one => one.Number).ToDictionary(one => one.Number);
        var coverage = new Coverage([.. state?.Coverage ?? []]);
        _segments.Clear();
        foreach (int number in present.Union(known.Keys).Order())
        {
            int durable = known.GetValueOrDefault(number)?.Length ?? 0, first = found.Count;
            int length = present.Contains(number) ? _files.Scan(number, durable, found) : 0;
            if (length < durable)
            {
                log.TimelineDamaged(_files.PathOf(number));
                coverage = coverage.Without(known[number].Holds);
            }
            if (found.Count > first) _segments[number] = Grown(null, number, length, found.Skip(first).Select(one => one.Head));
            if (found.Count > first && length > durable) _unsynced.Add(number);
            _lastNumber = number;
        }
        var index = new TimelineIndex();
        index.Expire(state?.Horizon ?? default);
        foreach ((RecordHead head, Place place) in found.OrderBy(one => one.Head.Position)) index.Add(head, place);
        lock (_gate) (_index, Coverage, EncryptedWith) = (index, coverage, state?.EncryptedWith ?? "");
        Remove([.. present.Except(_segments.Keys)]);
    }

    /// <summary>Writes records. Each replaces the one at its position.</summary>
    public void Append(IEnumerable<TimelineRecord> records)
    {
        using var buffer = new MemoryStream();
        var heads = new List<(RecordHead Head, int Length)>();
        foreach (TimelineRecord record in records)
        {
            heads.Add((record.Head, RecordCodec.Write(record, buffer)));
            if (buffer.Length >= Math.Min(BufferBytes, SegmentBytes)) Write(buffer, heads);
        }
        Write(buffer, heads);
    }

    /// <summary>Notes that all records of these revisions were appended.</summary>
    public void Cover(RevisionSpan span)
    {
        lock (_gate)
        {
            span = span with { After = Math.Max(span.After, _index.Horizon.Revision) };
            if (span.After < span.Last) Coverage = Coverage.With(span);
        }
    }

    /// <summary>Drops the records up to a position, and the coverage before it and before the time.</summary>
    public void Expire(Position horizon, DateTimeOffset time)
    {
        lock (_gate)
        {
            _index.Expire(horizon);
            Coverage = Coverage.From(_index.Horizon.Revision, time);
        }
    }

    /// <summary>Forgets the revisions after this one, also on disk.</summary>
    public void DropAfter(long revision, DateTimeOffset time)
    {
        lock (_gate)
        {
            _index.DropAfter(Position.After(revision));
            Coverage = Coverage.Without(new RevisionSpan(revision, long.MaxValue, time, time));
        }
        Purge();
    }

    /// <summary>The next record begins a new file.</summary>
    public void EndSegment() => _active = 0;

    /// <summary>Makes the records durable, and then the claim that they cover their revisions.</summary>
    public void Sync()
    {
        foreach (int segment in _segments.Keys.ToArray()) CheckLength(segment);
        foreach (int segment in _unsynced.Where(segment => _files.LengthOf(segment) > 0)) _files.Sync(segment);
        _unsynced.Clear();
        PrivateFiles.CreateFolder(folder);
        Position horizon = Look(index => index.Horizon);
        new TimelineState(RecordCodec.Version, cluster, EncryptedWith, horizon, [.. Coverage.Spans], [.. _segments.Values]).Save(folder);
    }

    /// <summary>
    /// Deletes the files without a live record. Then empties those with the smallest live part, until
    /// the rest has at most this size and number.
    /// </summary>
    public void Shrink(long bytes, int segments)
    {
        Dictionary<int, long> live = LiveBytes();
        int[] dead = [.. _segments.Keys.Where(number => !live.ContainsKey(number))];
        if (dead.Length > 0) Remove(dead);
        double LivePart(SegmentState segment) => (double)live.GetValueOrDefault(segment.Number) / segment.Length;
        foreach (SegmentState sparse in WithDeadRecords(live).OrderBy(LivePart).ToArray())
        {
            if (Bytes > bytes) Empty([sparse.Number]);
        }
        if (_segments.Count > segments)
        {
            Empty([.. _segments.Values.OrderBy(one => one.Length).Take(segments / 2).Select(one => one.Number)]);
        }
    }

    /// <summary>Removes every dropped or replaced record from the disk.</summary>
    public void Purge()
    {
        EndSegment();
        Shrink(0, int.MaxValue);
        Sync();
    }

    /// <summary>Deletes everything.</summary>
    public void Clear()
    {
        lock (_gate) (_index, Coverage) = (new TimelineIndex(), Coverage.None);
        Remove([.. _files.List().Union(_segments.Keys)]);
    }

    private static SegmentState Grown(SegmentState? before, int number, int length, IEnumerable<RecordHead> added)
    {
        RevisionSpan holds = before?.Holds ?? new RevisionSpan(long.MaxValue, 0, DateTimeOffset.MaxValue, DateTimeOffset.MinValue);
        foreach (RecordHead head in added)
        {
            if (head.Position.Revision <= holds.After) holds = holds with { After = head.Position.Revision - 1, Since = head.Time };
            if (head.Position.Revision > holds.Last) holds = holds with { Last = head.Position.Revision, Until = head.Time };
        }
        return new SegmentState(number, length, holds);
    }

    private void Write(MemoryStream buffer, List<(RecordHead Head, int Length)> heads)
    {
        if (heads.Count == 0) return;
        CheckLength(_active);
        SegmentState? active = _segments.GetValueOrDefault(_active) is { } open && open.Length < SegmentBytes ? open : null;
        int number = active?.Number ?? _lastNumber + 1, offset = active?.Length ?? RecordCodec.FileHeader.Length;
        if (active is null) _files.Write(number, 0, RecordCodec.FileHeader);
        _files.Write(number, offset, buffer.GetBuffer().AsSpan(0, (int)buffer.Length));
        _segments[number] = Grown(active, number, offset + (int)buffer.Length, heads.Select(one => one.Head));
        _active = _lastNumber = number;
        _unsynced.Add(number);
        Measure();
        lock (_gate)
        {
            foreach ((RecordHead head, int length) in heads)
            {
                _index.Add(head, new Place(number, offset, length));
                offset += length;
            }
        }
        buffer.SetLength(0);
        heads.Clear();
    }

    /// <summary>Gives up what is lost if somebody has deleted or cut a file.</summary>
    private void CheckLength(int segment)
    {
        if (_segments.GetValueOrDefault(segment) is not { } known || _files.LengthOf(segment) is var length && length >= known.Length)
        {
            return;
        }
        log.TimelineDamaged(_files.PathOf(segment));
        lock (_gate) Lose(SlotsBeyond(segment, length));
        _segments[segment] = known with { Length = (int)length };
        if (segment == _active) EndSegment();
    }

    private Slot[] SlotsBeyond(int segment, long length) =>
        [.. _index.All.Where(slot => slot.Place.Segment == segment && slot.Place.Offset + slot.Place.Length > length)];

    /// <summary>Call it with the lock, and with the oldest slot first.</summary>
    private void Lose(Slot[] slots)
    {
        if (slots.Length == 0) return;
        _index.Drop(slots);
        // An election follows its revision, so it belongs to the stretch of the next one.
        long last = slots[^1].Revision + (slots[^1].Position > Position.After(slots[^1].Revision) ? 1 : 0);
        Coverage = Coverage.Without(new RevisionSpan(slots[0].Revision - 1, last, slots[0].Time, slots[^1].Time));
    }

    private Dictionary<int, long> LiveBytes() =>
        Look(index => index.All.AggregateBy(slot => slot.Place.Segment, 0L, (sum, slot) => sum + slot.Place.Length).ToDictionary());

    private IEnumerable<SegmentState> WithDeadRecords(Dictionary<int, long> live) =>
        _segments.Values.Where(one => live.GetValueOrDefault(one.Number) + RecordCodec.FileHeader.Length < one.Length);

    /// <summary>Moves the live records of these files to the newest one.</summary>
    private void Empty(int[] segments)
    {
        if (segments.Contains(_active)) EndSegment();
        Slot[] moving = Look(index => index.All.Where(slot => segments.Contains(slot.Place.Segment)).ToArray());
        Append(moving.Select(Load).OfType<TimelineRecord>());
        Remove(segments);
    }

    /// <summary>The state is saved first, because a file that it names counts as lost.</summary>
    private void Remove(int[] segments)
    {
        foreach (int segment in segments) _segments.Remove(segment);
        Measure();
        try
        {
            Sync();
        }
        catch (IOException) when (!HasUnsynced)
        {
            // On a full disk, only the deletion makes room for the state.
            foreach (int segment in segments) _files.Delete(segment);
            Sync();
        }
        foreach (int segment in segments) _files.Delete(segment);
    }

    private void Measure() => Volatile.Write(ref _bytes, _segments.Values.Sum(segment => (long)segment.Length));
}
