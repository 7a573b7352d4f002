using System.Collections.Immutable;
using Hive.Store.Memory;
using Hive.Store.Reads;
using Hive.Store.State;

namespace Hive.Store.Apply;

/// <summary>
/// The only code that changes the state: puts, deletes, leases and hidden counters. Changes are
/// collected into one revision until <see cref="Commit"/>. It knows nothing about commands, and
/// expects that all preconditions were checked.
/// </summary>
internal sealed class StateWriter
{
    private StoreRoots _roots = StoreRoots.Empty;
    private int _changes;
    private bool _bumped;

    public StateWriter() => _roots.Slabs = Heap.Slabs;

    public RecordHeap Heap { get; } = new();

    /// <summary>
    /// Tree nodes that were created under this number may be changed in place. The number grows
    /// when a reader takes a snapshot.
    /// </summary>
    public long Edit { get; private set; } = 1;

    /// <summary>The state, including the changes of the unfinished revision.</summary>
    public ref StoreRoots Roots => ref _roots;

    /// <summary>The number of the unfinished revision.</summary>
    public long Next => _roots.Revision + 1;

    /// <summary>The revision that a read inside the transaction sees.</summary>
    public long ReadRevision => HasChanges ? Next : _roots.Revision;

    public bool HasChanges => _changes > 0 || _bumped;

    /// <summary>Number of changes in the unfinished revision.</summary>
    public int Changes => _changes;

    public LogTime Now => _roots.Stamp.Log;

    /// <summary>Bytes that the last entry wrote and freed. Upkeep must keep pace with them.</summary>
    public long ChangedBytes { get; set; }
    public int ChangedCount { get; set; }

    /// <summary>A known bug that is switched on. For tests only.</summary>
    public StoreMutant Mutant { get; set; }

    /// <summary>Marks the current state as shared with readers. Later changes copy it.</summary>
    public void Share() => Edit++;

    public bool TryFind(ReadOnlySpan<byte> key, out ulong reference) =>
        _roots.Live.TryFind(new LiveOrder(Heap.Slabs), new VersionKey(key), out reference);

    /// <summary>Writes the key. Returns the previous live version, or 0.</summary>
    public ulong Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease)
    {
        var reference = Heap.Allocate(Edit, Record.SizeOf(key.Length, value.Length));
        _roots.Slabs = Heap.Slabs;
        var record = Heap.Open(reference);
        record.WriteContent(key, value);
        var existed = _roots.Live.Upsert(Edit, new LiveOrder(Heap.Slabs), new VersionKey(key), reference, out var before);
        var old = existed ? Heap.Open(before) : default;
        var oldLease = existed ? old.Lease : 0;
        if (!existed)
        {
            var position = RevivedPosition(key, out var ended);
            record.Write(Next, Next, 1, lease, position);
            SetChange(position, reference, ended);
        }
        else
        {
            var again = old.Mod == Next;
            var position = again ? old.PutPosition : _changes++;
            record.Write(Next, old.Create, old.Version + 1, lease, position);
            SetChange(position, reference, again ? ChangeAt(position).Previous : before);
        }
        _roots.LiveDigest += StableHash.Of(record);
        _roots.LiveBytes += record.Weight;
        ChangedBytes += record.Size;
        if (existed) Retire(before, old, record.PutPosition);
        if (oldLease != lease)
        {
            Detach(oldLease, key);
            Attach(lease, key);
        }
        return before;
    }

    /// <summary>Deletes the key of a live record.</summary>
    public void Delete(ulong reference)
    {
        var record = Heap.Open(reference);
        var removed = _roots.Live.Remove(Edit, new LiveOrder(Heap.Slabs), new VersionKey(record.Key), out var found);
        Invariant.Check(removed && found == reference);
        var again = record.Mod == Next;
        var position = again ? record.PutPosition : _changes++;
        SetChange(position, 0, again ? ChangeAt(position).Previous : reference);
        Detach(record.Lease, record.Key);
        Retire(reference, record, position);
    }

    /// <summary>Sets the hidden counter to the unfinished revision.</summary>
    public void Bump(ReadOnlySpan<byte> hidden)
    {
        var found = _roots.Hidden.TryFind(new HiddenOrder(), new HiddenKey(hidden), out var before);
        if (found) _roots.HiddenDigest -= before.Digest;
        var counter = new HiddenCounter(found ? before.Key : hidden.ToArray(), Next);
        _roots.Hidden.Upsert(Edit, new HiddenOrder(), new HiddenKey(hidden), counter, out _);
        _roots.HiddenDigest += counter.Digest;
        _bumped = true;
    }

    /// <summary>Writes a side record. An empty value removes it.</summary>
    public void SetRecord(SideRecord record)
    {
        var key = new HiddenKey(record.Name);
        if (_roots.Records.TryFind(new SideRecordOrder(), key, out var before)) _roots.RecordDigest -= before.Digest;
        if (record.Value.Length == 0)
        {
            _roots.Records.Remove(Edit, new SideRecordOrder(), key, out _);
            return;
        }
        _roots.Records.Upsert(Edit, new SideRecordOrder(), key, record, out _);
        _roots.RecordDigest += record.Digest;
    }

    /// <summary>
    /// Gives the unfinished revision this higher number. It changes no key, and everything before
    /// it is compacted.
    /// </summary>
    public void AdvanceTo(long revision)
    {
        Invariant.Check(!HasChanges && revision > _roots.Revision, $"to {revision} from {_roots.Revision}");
        _roots.Revision = revision - 1;
        _roots.CompactedAt = revision;
        _bumped = true;
    }

    /// <summary>
    /// Finishes the revision. Returns true if something changed and the store has a new revision.
    /// </summary>
    public bool Commit()
    {
        if (!HasChanges) return false;
        _roots.Revision = Next;
        _roots.Stamps.Upsert(Edit, new RevisionStampOrder(), _roots.Revision, new RevisionStamp(_roots.Revision, _roots.Stamp), out _);
        ChangedCount += _changes;
        _changes = 0;
        _bumped = false;
        return true;
    }

    /// <inheritdoc cref="KeyValueStore.ChangedClientSessions"/>
    public List<LeaseId> ChangedClientSessions { get; } = [];

    public bool TryFindLease(long lease, out Lease found) =>
        _roots.Leases.TryFind(new LeaseOrder(), lease, out found) && found.Deadline > Now;

    /// <summary>Grants or renews a lease.</summary>
    public void SetLease(Lease lease)
    {
        if (_roots.Leases.Upsert(Edit, new LeaseOrder(), lease.Id, lease, out var before)) Forget(before);
        _roots.LeaseDigest += lease.Digest;
        if (lease.IsSession)
        {
            _roots.Sessions ??= ImmutableSortedDictionary<LeaseId, long>.Empty;
            _roots.Sessions = _roots.Sessions.Add(new LeaseId(lease.Id), lease.Seconds);
            return;
        }
        if (lease.IsClientSession)
        {
            _roots.ClientSessions ??= ImmutableSortedDictionary<LeaseId, ClientSession>.Empty;
            _roots.ClientSessions = _roots.ClientSessions.Add(new LeaseId(lease.Id), lease.AsClientSession);
            ChangedClientSessions.Add(new LeaseId(lease.Id));
            return;
        }
        var deadline = new LeaseDeadline(lease.Deadline, lease.Id);
        _roots.Deadlines.Upsert(Edit, new LeaseDeadlineOrder(), deadline, deadline, out _);
    }

    public bool HoldsKeys(long lease) =>
        _roots.Attachments.TryCeiling(new AttachmentOrder(), new AttachmentKey(lease, default), out var attached)
            && attached.Lease == lease;

    /// <summary>Ends a lease and deletes its keys.</summary>
    public void EndLease(long lease)
    {
        var existed = _roots.Leases.Remove(Edit, new LeaseOrder(), lease, out var ended);
        Invariant.Check(existed);
        Forget(ended);
        while (_roots.Attachments.TryCeiling(new AttachmentOrder(), new AttachmentKey(lease, default), out var attached)
            && attached.Lease == lease)
        {
            var live = TryFind(attached.Key, out var reference);
            Invariant.Check(live, $"lease {lease} holds a key that does not exist");
            Delete(reference);
        }
    }

    /// <summary>
    /// Removes the version that this change ended. The change itself has already been removed.
    /// </summary>
    public void ForgetVersion(Change ended)
    {
        var record = Heap.Open(ended.Previous);
        if (ended.Put == 0 || VersionIndex.IsMilestone(record)) RemovePast(ended.Previous);
        _roots.HistoryBytes -= record.Weight;
        Free(ended.Previous);
    }

    /// <summary>Frees a record that is no longer referenced.</summary>
    private void Free(ulong reference)
    {
        ChangedBytes += Heap.Open(reference).Size;
        Heap.Free(Edit, reference);
        _roots.Slabs = Heap.Slabs;
    }

    private void Forget(Lease lease)
    {
        _roots.LeaseDigest -= lease.Digest;
        if (lease.IsSession) _roots.Sessions = _roots.Sessions!.Remove(new LeaseId(lease.Id));
        else if (lease.IsClientSession) ForgetClientSession(new LeaseId(lease.Id));
        else _roots.Deadlines.Remove(Edit, new LeaseDeadlineOrder(), new LeaseDeadline(lease.Deadline, lease.Id), out _);
    }

    private void ForgetClientSession(LeaseId lease)
    {
        _roots.ClientSessions = _roots.ClientSessions!.Remove(lease);
        ChangedClientSessions.Add(lease);
    }

    /// <summary>
    /// Ends a live version. It becomes history, or is removed if the same revision created it.
    /// </summary>
    private void Retire(ulong reference, Record record, int position)
    {
        _roots.LiveDigest -= StableHash.Of(record);
        _roots.LiveBytes -= record.Weight;
        if (record.Mod == Next)
        {
            Free(reference);
            return;
        }
        record.Supersede(Next, position);
        if (VersionIndex.IsMilestone(record)) AddPast(reference);
        _roots.HistoryBytes += record.Weight;
    }

    /// <summary>
    /// If the same revision deleted the key and now puts it again, both become one change. Watchers
    /// must see a key only once per revision.
    /// </summary>
    private int RevivedPosition(ReadOnlySpan<byte> key, out ulong ended)
    {
        if (_changes > 0
            && _roots.Past.TryCeiling(new PastOrder(Heap.Slabs), new VersionKey(key, Next), out ended)
            && Heap.Open(ended) is var record && record.Superseded == Next && record.Key.SequenceEqual(key))
        {
            return record.SupersededPosition;
        }
        ended = 0;
        return _changes++;
    }

    private Change ChangeAt(int position) => _roots.ChangeAt(Next, position);

    private void SetChange(int position, ulong put, ulong previous)
    {
        var at = new ChangePosition(Next, position);
        _roots.Changes.Upsert(Edit, new ChangeOrder(), at, new Change(at, put, previous), out var replaced);
        if (put == 0 && previous != 0) AddPast(previous);
        // The same revision deleted the key before and now puts it again.
        else if (replaced is { Put: 0, Previous: not 0 } && !VersionIndex.IsMilestone(Heap.Open(replaced.Previous)))
        {
            RemovePast(replaced.Previous);
        }
    }

    private void AddPast(ulong reference)
    {
        var record = Heap.Open(reference);
        _roots.Past.Upsert(Edit, new PastOrder(Heap.Slabs), new VersionKey(record.Key, record.Mod), reference, out _);
    }

    private void RemovePast(ulong reference)
    {
        var record = Heap.Open(reference);
        var removed = _roots.Past.Remove(Edit, new PastOrder(Heap.Slabs), new VersionKey(record.Key, record.Mod), out var found);
        Invariant.Check(removed && found == reference);
    }

    internal void Attach(long lease, ReadOnlySpan<byte> key)
    {
        if (lease == 0) return;
        _roots.Attachments.Upsert(Edit, new AttachmentOrder(), new AttachmentKey(lease, key), new Attachment(lease, key.ToArray()), out _);
    }

    private void Detach(long lease, ReadOnlySpan<byte> key)
    {
        if (lease == 0) return;
        var attached = _roots.Attachments.Remove(Edit, new AttachmentOrder(), new AttachmentKey(lease, key), out _);
        Invariant.Check(attached);
    }
}
