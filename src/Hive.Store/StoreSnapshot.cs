using System.Collections.Immutable;
using Hive.Store.Memory;
using Hive.Store.Reads;
using Hive.Store.State;
using Hive.Store.Transfer;

namespace Hive.Store;

/// <summary>
/// One immutable state. Can be read from any thread while it is held. Holding it keeps the memory
/// of its revision alive.
/// </summary>
public sealed class StoreSnapshot
{
    private const int Fresh = 0, Held = 1, Retired = 2;

    private readonly StoreRoots _roots;

    /// <summary>The revision that reads of keys show, if it is not the newest. Otherwise zero.</summary>
    private long _past;

    /// <summary>The source of the keys if the store no longer keeps <see cref="_past"/>.</summary>
    private IPastKeys? _keys;
    private int _hold;

    internal StoreSnapshot(in StoreRoots roots, StoreBytes bytes, bool cleaning = false)
    {
        _roots = roots;
        Bytes = bytes;
        NextLeaseEnd = NextDeadline = roots.Deadlines.TryFirst(out var due) ? due.At : null;
        if (!cleaning && !roots.HasHistoryToTrim) return;
        var upkeep = roots.Stamp.Log + StoreLimits.UpkeepInterval;
        if (NextDeadline is not { } deadline || deadline > upkeep) NextDeadline = upkeep;
    }

    public Revision Revision => new(_past > 0 ? _past : _roots.Revision);

    /// <summary>
    /// Reads below this revision fail with <see cref="StoreError.Compacted"/>; reads at it succeed.
    /// -1 before the first compaction.
    /// </summary>
    public long CompactedAt => _roots.CompactedAt;

    /// <summary>Number of existing keys.</summary>
    public long KeyCount => _roots.Live.Count;

    /// <summary>Number of leases that have not ended.</summary>
    public long LeaseCount => _roots.Leases.Count;

    public LogIndex AppliedIndex => _roots.AppliedIndex;
    public Term AppliedTerm => _roots.AppliedTerm;
    public Stamp Stamp => _roots.Stamp;
    public Retention Retention => _roots.Retention;
    public StoreBytes Bytes { get; }
    public StateDigest Digest => _roots.Digest;

    internal LogTime? NextDeadline { get; }

    /// <summary>The log time at which the next lease ends. Null if there are no leases.</summary>
    internal LogTime? NextLeaseEnd { get; }
    internal ref readonly StoreRoots Roots => ref _roots;

    /// <summary>etcd's Range. Errors: EmptyKey, Compacted, FutureRevision, InvalidSortOption.</summary>
    public StoreError Range(RangeQuery query, out RangeResult? result)
    {
        if (_keys is not null) return PastRanges.Read(_keys, query, Revision, out result);
        var error = OpenRange(query, out var rows);
        result = rows?.ToResult();
        return error;
    }

    /// <summary>
    /// Like <see cref="Range"/>, but returns the rows one by one. Uses bounded memory for any size.
    /// </summary>
    public StoreError OpenRange(RangeQuery query, out RangeRows? rows)
    {
        rows = null;
        if (_past > 0 && query.At.Value <= 0) query = query with { At = Revision };
        var error = RangeReader.Check(query);
        if (error == StoreError.None) error = RangeReader.CheckRevision(_roots, query.At);
        if (error == StoreError.None) rows = RangeReader.Open(_roots, query, _roots.Revision);
        return error;
    }

    /// <summary>The pair at this snapshot's revision, or null.</summary>
    public KeyValue? Get(ReadOnlyMemory<byte> key)
    {
        if (_past > 0) return Range(new RangeQuery(key), out var found) == StoreError.None ? found!.Kvs.FirstOrDefault() : null;
        return _roots.Live.TryFind(new LiveOrder(_roots.Slabs), new VersionKey(key.Span), out var reference)
            ? RecordHeap.Open(_roots.Slabs, reference).ToKeyValue()
            : null;
    }

    /// <summary>
    /// Iterates over [from, to) in key order. An empty <paramref name="to"/> means no end. Uses
    /// bounded memory for any size.
    /// </summary>
    public IEnumerable<KeyValue> Scan(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) =>
        _keys?.Scan(from, to, Revision) ?? Scan(from, to, Revision.Value);

    /// <summary>
    /// Like the scan of the newest revision, but at an older kept one. Errors: Compacted,
    /// FutureRevision.
    /// </summary>
    public StoreError Scan(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to, Revision at, out IEnumerable<KeyValue> kvs)
    {
        var error = RangeReader.CheckRevision(_roots, at);
        kvs = error == StoreError.None ? Scan(from, to, at.Value <= 0 ? Revision.Value : at.Value) : [];
        return error;
    }

    /// <summary>The lease, or null if it is unknown or has ended.</summary>
    public LeaseView? FindLease(LeaseId lease)
    {
        if (!_roots.Leases.TryFind(new LeaseOrder(), lease.Value, out var found) || found.Deadline <= _roots.Stamp.Log) return null;
        var keys = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>();
        var cursor = _roots.Attachments.Seek(new AttachmentOrder(), new AttachmentKey(lease.Value, default));
        while (cursor.TryNext(out var attached) && attached.Lease == lease.Value) keys.Add(attached.Key);
        return new LeaseView(lease, found.Seconds, found.Deadline, keys.DrainToImmutable());
    }

    /// <summary>All leases in id order.</summary>
    public ImmutableArray<LeaseId> Leases()
    {
        var leases = ImmutableArray.CreateBuilder<LeaseId>();
        var cursor = _roots.Leases.Start();
        while (cursor.TryNext(out var lease))
        {
            if (lease.Deadline > _roots.Stamp.Log) leases.Add(new LeaseId(lease.Id));
        }
        return leases.DrainToImmutable();
    }

    /// <summary>The revision at which the hidden counter was last changed, or zero.</summary>
    public Revision Hidden(ReadOnlyMemory<byte> hidden) =>
        new(_roots.Hidden.TryFind(new HiddenOrder(), new HiddenKey(hidden.Span), out var counter) ? counter.BumpedAt : 0);

    /// <summary>The side record's version and value, or null if there is none.</summary>
    public (long Version, ReadOnlyMemory<byte> Value)? Record(ReadOnlyMemory<byte> name) =>
        _roots.Records.TryFind(new SideRecordOrder(), new HiddenKey(name.Span), out var record) ? (record.Version, record.Value) : null;

    /// <summary>The side records whose names start with this prefix, in order of their names.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Name, long Version, ReadOnlyMemory<byte> Value)> Records(ReadOnlyMemory<byte> prefix)
    {
        var cursor = _roots.Records.Seek(new SideRecordOrder(), new HiddenKey(prefix.Span));
        while (cursor.TryNext(out var record) && record.Name.AsSpan().StartsWith(prefix.Span))
        {
            yield return (record.Name, record.Version, record.Value);
        }
    }

    /// <summary>
    /// The revision that was current at that wall time. A future time gives the newest revision.
    /// Error: Compacted, if history does not reach back that far.
    /// </summary>
    public StoreError RevisionAt(WallTime time, out Revision revision)
    {
        revision = Revision;
        if (!_roots.Stamps.TryCeiling(new WallTimeOrder(), time, out var next)) return StoreError.None;
        revision = new Revision(next.Revision - 1);
        return revision.Value < _roots.CompactedAt ? StoreError.Compacted : StoreError.None;
    }

    /// <summary>
    /// The time at which a kept revision was made. Null if the revision is compacted, does not
    /// exist yet, or is the first one.
    /// </summary>
    public Stamp? StampOf(Revision revision) =>
        revision.Value >= _roots.CompactedAt && _roots.Stamps.TryFind(new RevisionStampOrder(), revision.Value, out var stamp)
            ? stamp.Stamp
            : null;

    /// <summary>The oldest revision that can still be read.</summary>
    public Revision OldestKept => new(Math.Max(_roots.CompactedAt, Revision.Empty.Value));

    /// <summary>All kept versions of a key, including deletions, newest first. Read on demand.</summary>
    public IEnumerable<KeyVersion> Versions(ReadOnlyMemory<byte> key) => KeyVersions.Read(_roots, key);

    /// <summary>
    /// Iterates over the keys of a range (see <see cref="RangeQuery"/>) whose value or lease
    /// differs between two kept revisions. Zero means the newest revision. Errors: EmptyKey,
    /// Compacted, FutureRevision.
    /// </summary>
    public StoreError Differences(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd, Revision from, Revision to, out IEnumerable<KeyDifference> differences)
    {
        var error = key.IsEmpty ? StoreError.EmptyKey : RangeReader.CheckRevision(_roots, from);
        if (error == StoreError.None) error = RangeReader.CheckRevision(_roots, to);
        differences = error == StoreError.None ? DifferenceCursor.Walk(_roots, key, rangeEnd, from.Value, to.Value) : [];
        return error;
    }

    /// <summary>
    /// Predicts the result of a restore on this state, and the differences that it would undo. Uses
    /// the same code as apply, but changes nothing. Use it to inform the caller before the
    /// proposal; the state at apply decides.
    /// </summary>
    public StoreError Restore(RestoreCommand command, out RestoreResult? result)
    {
        var error = RestorePlan.Make(_roots, command, out var plan);
        result = error == StoreError.None ? plan!.Result : null;
        return error;
    }

    /// <summary>Iterates over all changes from a revision on. Error: Compacted.</summary>
    public StoreError History(Revision from, out IEnumerable<RevisionChanges> changes)
    {
        var compacted = from.Value < _roots.CompactedAt;
        changes = compacted ? [] : History(from.Value);
        return compacted ? StoreError.Compacted : StoreError.None;
    }

    /// <summary>
    /// A hash over all keys as they are visible at the revision. Equal on all members. Errors:
    /// Compacted, FutureRevision.
    /// </summary>
    public StoreError Hash(Revision at, out uint hash)
    {
        hash = 0;
        var error = RangeReader.CheckRevision(_roots, at);
        if (error != StoreError.None) return error;
        var cursor = new VisibleCursor(_roots.Versions, default, at.Value <= 0 ? _roots.Revision : at.Value, _roots.Revision);
        ulong state = 0;
        while (cursor.TryNext(out var reference)) state = StableHash.Mix(state, StableHash.Of(cursor.Open(reference)));
        hash = (uint)(state ^ (state >> 32));
        return StoreError.None;
    }

    /// <summary>
    /// Exports the whole state, including history, in chunks of about
    /// <see cref="StoreLimits.ExportChunkBytes"/>. Chunks are made on demand and may be read from
    /// any thread while writes continue. The same state gives the same chunks. All chunks share one
    /// buffer, so a chunk is valid only until the next one is requested.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> Export() => StateExport.Chunks(_roots, isForClient: false);

    /// <summary>
    /// Like <see cref="Export"/>, but writes sessions as expired leases. The commands of earlier
    /// releases read a snapshot while they save it, and would take a session for damage.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> ExportForClient() => StateExport.Chunks(_roots, isForClient: true);

    /// <summary>The same state, in which reads of keys show a kept revision. Leases and records stay those of the present.</summary>
    internal StoreSnapshot AsOf(Revision at, IPastKeys? keys = null) => new(_roots, Bytes) { _past = at.Value, _keys = keys, _hold = Held };

    /// <summary>
    /// Marks the state as held by a reader. False if the writer has already reused it; then there
    /// is a newer one, or will be soon.
    /// </summary>
    internal bool TryHold() => Volatile.Read(ref _hold) == Held || Interlocked.CompareExchange(ref _hold, Held, Fresh) != Retired;

    /// <summary>
    /// Lets the writer reuse the state. True if no reader holds it; later readers are refused.
    /// </summary>
    internal bool Retire() => Interlocked.CompareExchange(ref _hold, Retired, Fresh) != Held;

    private IEnumerable<KeyValue> Scan(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to, long at)
    {
        var cursor = new VisibleCursor(_roots.Versions, from.Span, at, _roots.Revision);
        while (cursor.TryNext(out var reference))
        {
            var kv = cursor.Open(reference).ToKeyValue();
            if (!to.IsEmpty && kv.Key.Span.SequenceCompareTo(to.Span) >= 0) yield break;
            yield return kv;
        }
    }

    private IEnumerable<RevisionChanges> History(long from)
    {
        var cursor = _roots.Changes.Seek(new ChangeOrder(), new ChangePosition(from, 0));
        var events = ImmutableArray.CreateBuilder<StoreEvent>();
        while (cursor.TryNext(out var change))
        {
            if (HistoryReader.ToEvent(_roots.Slabs, change) is { } made) events.Add(made);
            if (cursor.TryPeek(out var next) && next.At.Revision == change.At.Revision || events.Count == 0) continue;
            var revision = change.At.Revision;
            yield return new RevisionChanges(new Revision(revision), HistoryReader.StampOf(_roots, revision), events.DrainToImmutable());
        }
    }
}

/// <summary>A lease in a snapshot.</summary>
/// <param name="Deadline">Log time at which it ends unless it is renewed.</param>
/// <param name="Keys">Keys attached to it, in key order.</param>
public sealed record LeaseView(LeaseId Lease, long GrantedSeconds, LogTime Deadline, ImmutableArray<ReadOnlyMemory<byte>> Keys)
{
    /// <summary>True if only the leader knows when the lease ends. See <see cref="SessionOpenCommand"/>.</summary>
    public bool IsSession => Deadline == State.Lease.Never;

    /// <summary>True for a <see cref="ClientSession"/>. Its <see cref="Deadline"/> has no meaning.</summary>
    public bool IsClientSession => new Lease(Lease.Value, GrantedSeconds, Deadline).IsClientSession;
}
