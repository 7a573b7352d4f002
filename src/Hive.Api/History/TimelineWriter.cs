using Hive.Api.Storage;
using Hive.Objects;
using Hive.Platform;
using Hive.Queen;
using Hive.Timeline;
using Microsoft.Extensions.Logging;

namespace Hive.Api.History;

/// <summary>Turns what the store has applied into records, and keeps the timeline within its bounds. For one thread.</summary>
internal sealed class TimelineWriter(
    string folder, TimelineStore store, IQueen queen, StorageCodec codec, TimelineLimits limits, TimeProvider time, ILogger log)
{
    private const int SegmentsPerSize = 16;
    private const long LargestSegment = 32 << 20;

    /// <summary>Follows the key's name in the state. A release that stores the lines of crashes as text writes the name alone.</summary>
    private const string WithLines = " with lines";

    private long _syncedAt = time.GetTimestamp(), _segmentBegunAt = time.GetTimestamp(), _keptAt;
    private (long Seconds, long Size) _bounds;

    /// <summary>Gets each new crash.</summary>
    public required Action<TimelineRecord> Crashed { get; init; }

    /// <summary>False if the setting turns the timeline off.</summary>
    public bool IsOn => Settings.Get(SettingTable.KeepTimeline) > 0;

    private ClusterSettings Settings => StoredSettings.Read(queen.Store.Snapshot());

    public void Record(Arrivals arrivals)
    {
        if (arrivals.Dropped > 0) log.TimelineOverflowed(arrivals.Dropped);
        // The log yields old revisions again at a start, but never with a later time.
        if (arrivals.Spans is [var first, ..] && store.Coverage.Newest is { } known && first.After < known.Last
            && (first.Since > known.Until || (first.Last <= known.Last && first.Until > known.Until)))
        {
            log.TimelineDiverged(first.After);
            store.DropAfter(first.After, first.Since);
        }
        Coverage covered = store.Coverage;
        TimelineRecord[] records =
        [
            .. arrivals.Revisions.Where(applied => !covered.Has(applied.Revision - 1, applied.Revision))
                .SelectMany(applied => ChangeRecords.Of(applied, codec.Keys))
                .Concat(arrivals.Terms.SelectMany(began => Elections.Of(After(covered, began), LeaderOf(began.Term))))
                .OrderBy(record => record.Head.Position),
        ];
        foreach (TimelineRecord added in Add(records).Where(record => record.Run is not null)) Crashed(added);
        foreach (RevisionSpan span in arrivals.Spans) store.Cover(span);
    }

    /// <summary>Writes those records that the timeline lacks, and returns them.</summary>
    public TimelineRecord[] Add(IReadOnlyList<TimelineRecord> records)
    {
        TimelineRecord[] lacking = store.Look(index => records.Where(record => index.Accepts(record.Head)
            && (record.Head.Type == RecordType.Thinned || index.Find(record.Head.Position) is null)).ToArray());
        if (lacking.Length > 0) Replace(lacking);
        return lacking;
    }

    public void Replace(IEnumerable<TimelineRecord> records)
    {
        CheckRoom();
        store.Append(records.Select(record => RecordEncryption.Protect(record, codec.Keys)));
    }

    /// <summary>Throws unless the disk takes writes.</summary>
    public void Probe()
    {
        CheckRoom();
        Sync();
    }

    /// <summary>Does what is due: dropping records, encrypting with a new key, and syncing.</summary>
    public void Maintain()
    {
        ClusterSettings settings = Settings;
        (long Seconds, long Size) bounds = (settings.Get(SettingTable.KeepTimeline), settings.Get(SettingTable.TimelineSize).Value);
        long size = bounds.Size;
        if (DiskCalls.SpaceAt(folder) is { Bytes: > 0 } disk) size = Math.Min(size, (long)(disk.Bytes * limits.DiskShare));
        store.SegmentBytes = Math.Min(LargestSegment, size / SegmentsPerSize);
        bool isFull = store.Bytes > size || store.Look(index => index.Weight) > size;
        bool isDue = bounds != _bounds || time.GetElapsedTime(_keptAt) >= limits.UpkeepEvery;
        // A queen that is catching up has old settings, which must not delete anything.
        if ((isFull && !queen.IsRebuilding) || (isDue && IsCurrent()))
        {
            (_bounds, _keptAt) = (IsCurrent() ? bounds : default, time.GetTimestamp());
            if (IsCurrent()) Expire(TimeSpan.FromSeconds(bounds.Seconds));
            Thin(size);
            store.Shrink(isFull ? (long)(size * (1 + Thinning.Target) / 2) : size, limits.Segments);
            Sync();
        }
        if (codec.Keys.Writing is { } key && key.Name + WithLines != store.EncryptedWith) Encrypt(key.Name + WithLines);
        if (store.HasUnsynced && time.GetElapsedTime(_syncedAt) >= limits.SyncEvery) Sync();
    }

    /// <summary>True if this queen has a leader and has applied nearly all that it knows to be committed.</summary>
    public bool IsCurrent() => queen.Status is { Leader.IsNone: false, IsRebuilding: false } status
        && queen.Store.AppliedTerm == status.Term && status.Committed.Value <= status.Applied.Value + 100;

    /// <summary>A restored log ends at the time of its backup, but the cluster worked as long as the timeline went on.</summary>
    private static AppliedTerm After(Coverage covered, AppliedTerm began) =>
        covered.Newest is { } known && known.Last < began.Revision && known.Until > began.Before
            ? began with { Before = known.Until }
            : began;

    private void CheckRoom()
    {
        if (DiskCalls.SpaceAt(folder) is not { Bytes: > 0 } disk) return;
        if (disk.AvailableBytes < Math.Min(limits.DiskReserve, disk.Bytes * limits.DiskShare))
        {
            throw new IOException("the disk is nearly full");
        }
    }

    private void Sync()
    {
        _syncedAt = time.GetTimestamp();
        store.Sync();
    }

    private void Expire(TimeSpan age)
    {
        if (time.GetElapsedTime(_segmentBegunAt) >= (age < limits.SegmentAge ? age : limits.SegmentAge))
        {
            store.EndSegment();
            _segmentBegunAt = time.GetTimestamp();
        }
        // Both this queen's clock and the leader's must agree, so that one wrong clock deletes nothing.
        long now = Math.Min(time.GetUtcNow().UtcTicks, queen.Store.LastStamp.Wall.Ticks);
        var oldest = new DateTimeOffset(Math.Max(0, now - age.Ticks), TimeSpan.Zero);
        store.Expire(store.Look(index => Thinning.LastBefore(index, oldest))?.Position ?? default, oldest);
    }

    private void Thin(long size)
    {
        if (store.Look(index => index.Weight) <= size) return;
        store.Append(store.Look(index => Thinning.OfObjects(index, size)));
        store.Append(store.Look(index => Thinning.OfFamilies(index, size)));
        store.Append(store.Look(index => Thinning.OfNamespaces(index, size)));
        if (store.Look(index => Thinning.LastTooMany(index, size)) is { } last) store.Expire(last.Position, last.Time);
    }

    /// <summary>Encrypts Secrets and crash lines with the key that the store now writes with, and removes their earlier forms.</summary>
    private void Encrypt(string key)
    {
        Slot[] secrets = store.Look(index => index.All
            .Where(slot => slot.Type == RecordType.Crashed || (slot.IsVersion && RecordEncryption.IsConfidential(slot.Key))).ToArray());
        store.Append(secrets.Select(store.Load).OfType<TimelineRecord>().Select(record => RecordEncryption.Protect(record, codec.Keys)));
        store.Purge();
        store.EncryptedWith = key;
        Sync();
    }

    private string? LeaderOf(Term term) => queen.Status is var status && status.Term == term
        && status.Members.FirstOrDefault(member => member.Id == status.Leader) is { Name.Length: > 0 } leader ? leader.Name : null;
}
