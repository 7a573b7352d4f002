using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>
/// The log as the core sees it: its end in memory, the rest behind <see cref="ILogView"/>. Also
/// tracks how far the log has been handed to the disk, made durable, committed, handed to apply,
/// and applied. Invariants: handed to apply &lt;= min(commit, persisted); commit &lt;= last.
/// </summary>
internal sealed class RaftLog
{
    private readonly ILogView _view;
    private readonly RaftLimits _limits;
    private readonly EntryCache _cache;
    private readonly Queue<(LogIndex Last, long Bytes)> _applying = new();
    private LogIndex _handedToDisk;
    private LogIndex _handedToApply;
    private long _applyingBytes;
    private SnapshotMetadata? _installing;
    private bool _installHandedOut;

    public RaftLog(ILogView view, RaftLimits limits)
    {
        _view = view;
        _limits = limits;
        var snapshot = view.Snapshot;
        Invariant.Check(view.FirstIndex <= snapshot.Index.Next, $"first {view.FirstIndex}, snapshot {snapshot.Index}");
        Memberships = new MembershipHistory(snapshot);
        _cache = new EntryCache(view.LastIndex.Next);
        Commit = Applied = _handedToApply = snapshot.Index;
        Persisted = _handedToDisk = view.LastIndex;
        LastStamp = snapshot.Stamp;
        ReadMemberships();
    }

    public MembershipHistory Memberships { get; }

    /// <summary>Highest index known to be committed.</summary>
    public LogIndex Commit { get; private set; }

    /// <summary>Highest index that the state machine has reported as applied.</summary>
    public LogIndex Applied { get; private set; }

    /// <summary>Highest index that is durable on this member.</summary>
    public LogIndex Persisted { get; private set; }

    /// <summary>Stamp of the last entry.</summary>
    public Stamp LastStamp { get; private set; }

    public LogIndex LastIndex => _cache.LastIndex;

    public LogIndex FirstIndex => _installing is { } snapshot ? snapshot.Index.Next : _view.FirstIndex;

    public Term LastTerm => TermAt(LastIndex) ?? throw Invariant.Fail($"the term of the last entry {LastIndex} is unknown");

    /// <summary>Size of the entries in memory (see <see cref="Entry.ChargedBytes"/>).</summary>
    public long CachedBytes => _cache.Bytes;

    /// <summary>True while a received snapshot is not yet durable.</summary>
    public bool IsInstalling => _installing is not null;

    /// <summary>The newest snapshot that can be sent to a follower.</summary>
    public SnapshotMetadata Snapshot => _view.Snapshot;

    /// <summary>Term of the entry, or null if it is compacted or beyond the end.</summary>
    public Term? TermAt(LogIndex index)
    {
        if (index > LastIndex) return null;
        if (index >= _cache.FirstIndex) return _cache[index].Term;
        if (_installing is { } snapshot) return index == snapshot.Index ? snapshot.Term : null;
        return _view.TermAt(index);
    }

    /// <summary>Wall time of the entry, or zero if it is not in the log.</summary>
    public WallTime TimeAt(LogIndex index)
    {
        var one = new List<Entry>();
        return index <= LastIndex && TryRead(index, index.Next, 0, one) ? one[0].Stamp.Wall : default;
    }

    /// <summary>True if the log holds an entry with this index and term.</summary>
    public bool Matches(LogIndex index, Term term) => TermAt(index) == term;

    /// <summary>
    /// True if a log with this last entry is at least as up-to-date as this log (thesis §3.6.1).
    /// </summary>
    public bool IsUpToDate(LogIndex lastIndex, Term lastTerm) => lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= LastIndex);

    /// <summary>
    /// Finds the highest index at or below <paramref name="index"/> whose term is at most
    /// <paramref name="term"/>. Returns it with its term (zero if compacted). The entries in
    /// between cannot match the other log, so the leader's probe can skip them.
    /// </summary>
    public (LogIndex Index, Term Term) LastNotAbove(LogIndex index, Term term)
    {
        for (; index.Value > 0; index = index.Previous)
        {
            var own = TermAt(index);
            if (own is null) return (index, Term.Zero);
            if (own.Value <= term) return (index, own.Value);
        }
        return (LogIndex.Zero, Term.Zero);
    }

    /// <summary>
    /// Reads the entries [from, to) up to a number of bytes, but at least one. False if they are
    /// compacted.
    /// </summary>
    public bool TryRead(LogIndex from, LogIndex to, long maxBytes, List<Entry> into)
    {
        Invariant.Check(to <= LastIndex.Next, $"{to} {LastIndex}");
        long bytes = 0;
        if (from < _cache.FirstIndex)
        {
            if (_installing is not null) return false;
            int had = into.Count;
            var end = to < _cache.FirstIndex ? to : _cache.FirstIndex;
            if (!_view.TryRead(from, end, maxBytes, into)) return false;
            for (int i = had; i < into.Count; i++) bytes += into[i].ChargedBytes;
            from = into.Count > had ? into[^1].Index.Next : from;
            if (from < end) return true;
        }
        for (var index = from; index < to; index = index.Next)
        {
            var entry = _cache[index];
            bytes += entry.ChargedBytes;
            if (bytes > maxBytes && into.Count > 0) break;
            into.Add(entry);
        }
        return true;
    }

    /// <summary>
    /// Term of the entry before <paramref name="entry"/>, from any record on this disk. Null if no
    /// record tells.
    /// </summary>
    public Term? TermBefore(EntryId entry)
    {
        if (entry.Index == LogIndex.Zero) return null;
        return (Matches(entry.Index, entry.Term) ? TermAt(entry.Index.Previous) : null) ?? _view.TermBefore(entry);
    }

    /// <summary>Reads an entry that is no longer in the log from what remains on a damaged disk.</summary>
    public Entry? ReadCopy(EntryId entry) => _view.ReadCopy(entry);

    /// <summary>
    /// Reads the entry <paramref name="first"/> and those after it, up to <paramref name="last"/>
    /// and a number of bytes. Sources are the log and the records that remain on a damaged disk.
    /// </summary>
    public void ReadCopies(EntryId first, LogIndex last, long maxBytes, List<Entry> into)
    {
        if (last > LastIndex) last = LastIndex;
        bool inLog = first.Index.Value > 0 && first.Index <= last && Matches(first.Index, first.Term);
        if (inLog && TryRead(first.Index, last.Next, maxBytes, into)) return;
        long bytes = 0;
        for (var next = first; bytes < maxBytes && _view.ReadCopy(next) is { } copy; next = next with { Index = next.Index.Next })
        {
            into.Add(copy);
            bytes += copy.ChargedBytes;
        }
    }

    /// <summary>Appends one entry at the end.</summary>
    public void Append(Entry entry)
    {
        Invariant.Check(entry.Index == LastIndex.Next, $"{entry} after {LastIndex}");
        Invariant.Check(entry.Term >= LastTerm, $"{entry} after term {LastTerm}");
        _cache.Append(entry);
        LastStamp = entry.Stamp;
        if (entry.Kind == EntryKind.Membership) Memberships.Append(entry.Index, MembershipOf(entry));
    }

    /// <summary>
    /// Takes entries from the leader. The entry before the first one already matches. Skips entries
    /// that the log holds, and replaces a conflicting tail (thesis §3.5). Returns the index before
    /// which the log was cut, or null if nothing was cut.
    /// </summary>
    /// <param name="cutsAlways">A known bug, for tests only: also cuts off entries that the log
    /// already holds.</param>
    public LogIndex? Merge(ImmutableArray<Entry> entries, bool cutsAlways = false)
    {
        LogIndex? cut = null;
        foreach (var entry in entries)
        {
            if (cut is null && entry.Index <= LastIndex)
            {
                if (Matches(entry.Index, entry.Term) && !(cutsAlways && entry.Index > Commit)) continue;
                Invariant.Check(entry.Index > Commit, $"{entry} conflicts below commit {Commit}");
                cut = entry.Index;
                CutFrom(entry.Index);
            }
            Append(entry);
        }
        return cut;
    }

    /// <summary>
    /// Moves the commit index forward. It never moves back. Returns false if nothing changed.
    /// </summary>
    public bool CommitTo(LogIndex index)
    {
        if (index <= Commit) return false;
        Invariant.Check(index <= LastIndex, $"commit {index} beyond the last entry {LastIndex}");
        Commit = index;
        return true;
    }

    /// <summary>Replaces the whole log by a received snapshot.</summary>
    public void Install(SnapshotMetadata snapshot)
    {
        Invariant.Check(snapshot.Index > Commit, $"{snapshot} {Commit}");
        _cache.Reset(snapshot.Index.Next);
        _installing = snapshot;
        _installHandedOut = false;
        Memberships.Reset(snapshot);
        LastStamp = snapshot.Stamp;
        Commit = _handedToApply = _handedToDisk = snapshot.Index;
        Persisted = LogIndex.Zero;
    }

    /// <summary>True if entries or a snapshot are waiting to be handed to the disk.</summary>
    public bool HasUnhanded => _handedToDisk < LastIndex || (_installing is not null && !_installHandedOut);

    /// <summary>Hands out what must be made durable next.</summary>
    public (SnapshotMetadata? Snapshot, ImmutableArray<Entry> Entries) TakeUnhanded()
    {
        var snapshot = _installHandedOut ? null : _installing;
        _installHandedOut = _installing is not null;
        var entries = ImmutableArray.CreateBuilder<Entry>((int)(LastIndex - _handedToDisk));
        for (var index = _handedToDisk.Next; index <= LastIndex; index = index.Next) entries.Add(_cache[index]);
        _handedToDisk = LastIndex;
        return (snapshot, entries.MoveToImmutable());
    }

    /// <summary>Records that everything up to this index is durable.</summary>
    public void PersistedTo(LogIndex index)
    {
        Invariant.Check(index <= LastIndex, $"{index} {LastIndex}");
        if (_installing is { } snapshot && index >= snapshot.Index) _installing = null;
        if (index > Persisted) Persisted = index;
        Evict();
    }

    /// <summary>
    /// True if committed, durable entries are waiting to be applied, and the state machine is not
    /// too far behind.
    /// </summary>
    public bool HasCommitted => _handedToApply < Applicable && _applyingBytes < _limits.ApplyInflightBytes;

    /// <summary>Hands out entries to apply.</summary>
    public ImmutableArray<Entry> TakeCommitted()
    {
        if (!HasCommitted) return [];
        var entries = new List<Entry>();
        Invariant.Check(TryRead(_handedToApply.Next, Applicable.Next, _limits.ApplyBytes, entries),
            $"entry {_handedToApply.Next} to apply is not in the log any more");
        long bytes = 0;
        foreach (var entry in entries) bytes += entry.ChargedBytes;
        Invariant.Check(entries[0].Index == _handedToApply.Next);
        _handedToApply = entries[^1].Index;
        _applying.Enqueue((_handedToApply, bytes));
        _applyingBytes += bytes;
        return [.. entries];
    }

    /// <summary>Records that the state machine has applied everything up to this index.</summary>
    public void AppliedTo(LogIndex index)
    {
        Invariant.Check(index <= _handedToApply, $"applied {index}, handed out {_handedToApply}");
        while (_applying.TryPeek(out var batch) && batch.Last <= index) _applyingBytes -= _applying.Dequeue().Bytes;
        if (index > Applied) Applied = index;
        Evict();
    }

    /// <summary>Drops applied entries that are older than <see cref="RaftLimits.CacheAge"/>. The last entry stays.</summary>
    public void EvictOld(LogTime now)
    {
        while (_cache.FirstIndex < Applied && now - _cache[_cache.FirstIndex].Stamp.Log > _limits.CacheAge) _cache.DropFirst();
    }

    /// <summary>Metadata for a snapshot of the state after an applied entry.</summary>
    public SnapshotMetadata MetadataAt(LogIndex index)
    {
        Invariant.Check(index <= Applied && index >= _view.Snapshot.Index, $"{index} applied {Applied} snapshot {_view.Snapshot.Index}");
        if (index == _view.Snapshot.Index) return _view.Snapshot;
        var one = new List<Entry>();
        Invariant.Check(TryRead(index, index.Next, 0, one), $"entry {index} is not in the log any more");
        return new SnapshotMetadata(index, one[0].Term, one[0].Stamp, Memberships.At(index)) { Terms = TermHistory.Through(this, index) };
    }

    /// <summary>Called after the view's snapshot has moved forward.</summary>
    public void Compacted() => Memberships.ForgetBefore(_view.Snapshot.Index);

    private LogIndex Applicable => Commit < Persisted ? Commit : Persisted;

    private void CutFrom(LogIndex from)
    {
        _cache.CutFrom(from);
        Memberships.CutFrom(from);
        if (_handedToDisk >= from) _handedToDisk = from.Previous;
        if (Persisted >= from) Persisted = from.Previous;
    }

    /// <summary>
    /// Keeps the cache within its limit. Only entries that are not yet durable must stay. If the
    /// state machine is slow, entries are read from the disk again.
    /// </summary>
    private void Evict()
    {
        while (_cache.Bytes > _limits.CacheBytes && _cache.FirstIndex <= Persisted) _cache.DropFirst();
    }

    private void ReadMemberships()
    {
        var entries = new List<Entry>();
        var from = _view.FirstIndex;
        while (from <= _view.LastIndex)
        {
            entries.Clear();
            Invariant.Check(_view.TryRead(from, _view.LastIndex.Next, _limits.ApplyBytes, entries),
                $"entry {from} is not in the log any more");
            foreach (var entry in entries)
                if (entry.Kind == EntryKind.Membership && entry.Index > Memberships.CurrentIndex)
                {
                    Memberships.Append(entry.Index, MembershipOf(entry));
                }
            LastStamp = entries[^1].Index >= Snapshot.Index ? entries[^1].Stamp : LastStamp;
            from = entries[^1].Index.Next;
        }
    }

    private static Membership MembershipOf(Entry entry) =>
        RaftCodec.TryReadMembership(entry.Payload, out var membership)
            ? membership
            : throw Invariant.Fail($"membership entry {entry.Index} cannot be read");
}
