namespace Hive.Control;

/// <summary>
/// Priority of a controller's keys. All ready keys of an earlier value are processed before those
/// of a later one.
/// </summary>
public enum Priority : byte { Liveness, User, Workload, Housekeeping }

/// <summary>
/// One key of one controller. Sorted by priority, controller (its place in the catalogue), rank and
/// key.
/// </summary>
public readonly record struct WorkItem(Priority Priority, int Controller, ObjectKey Key) : IComparable<WorkItem>
{
    /// <summary>
    /// Keys with a lower rank are processed first. The rank is not part of the item's identity.
    /// </summary>
    public Int128 Rank { get; init; }

    public bool Equals(WorkItem other) => Priority == other.Priority && Controller == other.Controller && Key == other.Key;

    public override int GetHashCode() => HashCode.Combine(Priority, Controller, Key);

    public int CompareTo(WorkItem other)
    {
        int order = (int)Priority - (int)other.Priority;
        if (order != 0) return order;
        order = Controller.CompareTo(other.Controller);
        if (order == 0) order = Rank.CompareTo(other.Rank);
        return order != 0 ? order : Key.CompareTo(other.Key);
    }
}

/// <summary>
/// The keys that must be reconciled, in order, with their earliest times. Repeated requests for a
/// key are combined. After a key's write was proposed, the key is not taken again until the result
/// is known *and* the model contains it.
/// </summary>
/// <param name="figures">Counts the work, for /metrics. Null if there is no page that shows it.</param>
public sealed class WorkQueue(ControlLimits limits, QueueFigures? figures = null)
{
    private enum Stage : byte { Ready, Delayed, Proposed, Invisible }

    private sealed class Entry(WorkItem item)
    {
        /// <summary>
        /// The item with the rank from its first request, because the sorted sets find it by that
        /// rank.
        /// </summary>
        public readonly WorkItem Item = item;
        public Stage Stage;
        public LogTime NotBefore;

        /// <summary>When the key became ready, and when it was taken.</summary>
        public LogTime ReadyAt, TakenAt;
        public Revision VisibleFrom;
        public int Conflicts;
        /// <summary>
        /// True if the key must pause because it ran too often or failed. A new request does not
        /// shorten the pause.
        /// </summary>
        public bool Held;
        /// <summary>
        /// The key was requested again while its write was in progress. It must be processed again
        /// at this time.
        /// </summary>
        public LogTime? Again;
    }

    private readonly Dictionary<WorkItem, Entry> _entries = [];
    private readonly SortedSet<WorkItem> _ready = [];
    private readonly SortedSet<(LogTime NotBefore, WorkItem Item)> _delayed = [];
    private readonly SortedSet<(Revision VisibleFrom, WorkItem Item)> _invisible = [];
    private readonly Dictionary<WorkItem, int> _runs = [];
    private LogTime _runsSince;

    /// <summary>Number of keys in the queue, including those with a write in progress.</summary>
    public int Count => _entries.Count;

    /// <summary>
    /// How often a key had to pause because it ran too often. Each case indicates controllers that
    /// work against each other.
    /// </summary>
    public long HeldBack { get; private set; }

    /// <summary>When the next delayed key is due. Null if there is none.</summary>
    public LogTime? NextDeadline => _delayed.Count == 0 ? null : _delayed.Min.NotBefore;

    /// <summary>True if at least one key can be taken now.</summary>
    public bool HasReady => _ready.Count > 0;

    /// <summary>True if no key is waiting, delayed or in progress. Used by tests and the simulator.</summary>
    public bool IsIdle(LogTime horizon) =>
        _ready.Count == 0 && _invisible.Count == 0 && _entries.Count == _delayed.Count
            && (_delayed.Count == 0 || _delayed.Min.NotBefore > horizon);

    /// <summary>
    /// Requests that a key is processed at <paramref name="notBefore"/> or later. The earliest
    /// request wins.
    /// </summary>
    public void Wake(in WorkItem item, LogTime notBefore, LogTime now)
    {
        if (!_entries.TryGetValue(item, out var entry))
        {
            entry = new Entry(item);
            _entries.Add(item, entry);
            Enqueue(entry, notBefore, now);
            return;
        }
        switch (entry.Stage)
        {
            case Stage.Ready:
                return;
            case Stage.Delayed:
                // A pause after conflicts is not shortened by a competitor's changes, because it exists to avoid exactly those
                // conflicts.
                if (notBefore >= entry.NotBefore || entry.Conflicts > 1 || entry.Held) return;
                _delayed.Remove((entry.NotBefore, entry.Item));
                Enqueue(entry, notBefore, now);
                return;
            default:
                bool pausing = entry.Stage == Stage.Invisible && entry.Conflicts > 1;
                if (entry.Again is not { } again || (notBefore < again && !pausing)) entry.Again = notBefore;
                return;
        }
    }

    /// <summary>
    /// Makes delayed keys ready whose time has come, and keys whose own write is now in the model.
    /// </summary>
    public void Advance(LogTime now, Revision modelAt)
    {
        while (_invisible.Count > 0 && _invisible.Min.VisibleFrom <= modelAt)
        {
            var (visibleFrom, item) = _invisible.Min;
            _invisible.Remove((visibleFrom, item));
            Release(_entries[item], now);
        }
        while (_delayed.Count > 0 && _delayed.Min.NotBefore <= now)
        {
            var (notBefore, item) = _delayed.Min;
            _delayed.Remove((notBefore, item));
            var entry = _entries[item];
            entry.Held = false;
            MakeReady(entry, now);
        }
    }

    /// <summary>
    /// Takes the first ready key. The caller must call <see cref="Done"/> or <see cref="Proposed"/>
    /// before the key can be taken again.
    /// </summary>
    public bool TryTake(LogTime now, out WorkItem item)
    {
        if (now - _runsSince >= TimeSpan.FromSeconds(1))
        {
            _runs.Clear();
            _runsSince = now;
        }
        while (_ready.Count > 0)
        {
            item = _ready.Min;
            _ready.Remove(item);
            int runs = _runs.GetValueOrDefault(item) + 1;
            _runs[item] = runs;
            var entry = _entries[item];
            entry.TakenAt = now;
            figures?.Taken(item.Controller, now - entry.ReadyAt);
            if (runs <= limits.RunsPerKeyPerSecond) return true;
            HeldBack++;
            Hold(item, now);
        }
        item = default;
        return false;
    }

    /// <summary>Takes the next ready key if it belongs to the same controller.</summary>
    public bool TryTakeSame(in WorkItem like, LogTime now, out WorkItem item)
    {
        item = default;
        return _ready.Count > 0 && _ready.Min.Controller == like.Controller && _ready.Min.Priority == like.Priority
            && TryTake(now, out item) && KeepIfSame(like, ref item);
    }

    private bool KeepIfSame(in WorkItem like, ref WorkItem item)
    {
        if (item.Controller == like.Controller && item.Priority == like.Priority) return true;
        // The next key had to pause, and the call returned a key of another controller.
        PutBack(item);
        item = default;
        return false;
    }

    /// <summary>Returns a key that was taken but not processed.</summary>
    public void PutBack(in WorkItem item)
    {
        _runs[item] = Math.Max(0, _runs.GetValueOrDefault(item) - 1);
        var entry = _entries[item];
        entry.Stage = Stage.Ready;
        _ready.Add(entry.Item);
        figures?.PutBack(item.Controller);
    }

    /// <summary>
    /// The key needed no write. It is removed, or processed again at
    /// <paramref name="lookAgainAt"/>.
    /// </summary>
    public void Done(in WorkItem item, LogTime? lookAgainAt, LogTime now)
    {
        var entry = _entries[item];
        entry.Conflicts = 0;
        figures?.Finished(item.Controller, now - entry.TakenAt, retries: false);
        if (lookAgainAt is { } at) Enqueue(entry, at, now);
        else _entries.Remove(item);
    }

    /// <summary>Processing the key threw an exception, so the key must pause.</summary>
    public void Failed(in WorkItem item, LogTime now)
    {
        figures?.Finished(item.Controller, now - _entries[item].TakenAt, retries: true);
        Hold(item, now);
    }

    /// <summary>The key's plan was proposed, so its write is now in progress.</summary>
    /// <param name="lookAgainAt">When the plan wants to be processed again.</param>
    public void Proposed(in WorkItem item, LogTime? lookAgainAt)
    {
        var entry = _entries[item];
        Invariant.Check(entry.Stage == Stage.Ready && !_ready.Contains(entry.Item));
        entry.Stage = Stage.Proposed;
        entry.Again = lookAgainAt;
    }

    /// <summary>
    /// Records the result of a key's plan. The key is not taken until the model has reached
    /// <paramref name="visibleFrom"/>.
    /// </summary>
    public void Settled(in WorkItem item, bool committed, Revision visibleFrom, LogTime now)
    {
        var entry = _entries[item];
        Invariant.Check(entry.Stage == Stage.Proposed);
        figures?.Finished(item.Controller, now - entry.TakenAt, retries: !committed);
        if (committed)
        {
            entry.Conflicts = 0;
        }
        else
        {
            entry.Conflicts++;
            entry.Again = now + Backoff.After(entry.Conflicts, item.Key, limits);
        }
        entry.Stage = Stage.Invisible;
        entry.VisibleFrom = visibleFrom;
        _invisible.Add((visibleFrom, item));
    }

    /// <summary>Removes everything at the end of a leadership. The next one starts from the model.</summary>
    public void Clear()
    {
        _entries.Clear();
        _ready.Clear();
        _delayed.Clear();
        _invisible.Clear();
        _runs.Clear();
        figures?.Cleared();
    }

    private void Release(Entry entry, LogTime now)
    {
        if (entry.Again is { } again)
        {
            entry.Again = null;
            Enqueue(entry, again, now);
        }
        else
        {
            _entries.Remove(entry.Item);
        }
    }

    private void Enqueue(Entry entry, LogTime notBefore, LogTime now)
    {
        if (notBefore > now)
        {
            Delay(entry, notBefore);
            return;
        }
        MakeReady(entry, now);
    }

    private void MakeReady(Entry entry, LogTime now)
    {
        entry.Stage = Stage.Ready;
        entry.ReadyAt = now;
        _ready.Add(entry.Item);
        figures?.Added(entry.Item.Controller);
    }

    private void Hold(in WorkItem item, LogTime now)
    {
        var entry = _entries[item];
        entry.Held = true;
        Delay(entry, now + limits.HoldBack);
    }

    private void Delay(Entry entry, LogTime notBefore)
    {
        entry.Stage = Stage.Delayed;
        entry.NotBefore = notBefore;
        _delayed.Add((notBefore, entry.Item));
    }
}
