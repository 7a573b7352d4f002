using System.Diagnostics.CodeAnalysis;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>
/// Watches the pods of one node through <see cref="PodsByNode"/>. At first, and after it was too slow, it reads the changes of all pods
/// from the store, but only up to the last change of its node. So a resumed watch costs little even if many other pods have changed.
/// </summary>
internal sealed class PodWatcher : IWatcher
{
    /// <summary>Maximum number of unread revisions. A watcher with more reads them from the store later.</summary>
    private const int MaxWaiting = 128;

    private readonly PodsByNode _index;
    private readonly string _node;
    private readonly Action _onReady;
    private readonly Lock _gate = new();
    private readonly Queue<RevisionChanges> _waiting = new();
    private bool _isBehind = true;
    private long _position;

    /// <summary>Set while this watcher reads from the store.</summary>
    private Watcher? _history;

    /// <summary>What the index answered when this watcher joined it. Null while the index is not up to date.</summary>
    private (long At, long ChangedAt)? _joined;

    public PodWatcher(PodsByNode index, string node, long after, Action onReady) =>
        (_index, _node, _position, _onReady) = (index, node, after, onReady);

    public Revision? CompactedAt { get; private set; }

    public Revision Progress
    {
        get
        {
            // Read before the queue. A change that the index passes on in between is then in the queue.
            long? passed = _index.Progress;
            lock (_gate)
            {
                if (_history is { } history) return new Revision(Math.Max(_position, history.Progress.Value));
                bool hasAll = !_isBehind && _waiting.Count == 0;
                return new Revision(hasAll && passed is { } revision ? Math.Max(_position, revision) : _position);
            }
        }
    }

    public bool TryTake(int maxBytes, [NotNullWhen(true)] out WatchBatch? batch)
    {
        batch = null;
        while (CompactedAt is null)
        {
            Join();
            if (_history is not { } history) return TryTakeWaiting(out batch);
            bool hasAll = history.Progress.Value >= _joined?.ChangedAt;
            if (!hasAll && history.TryTake(maxBytes, out WatchBatch? all))
            {
                Reach(all.Revision.Value);
                batch = new WatchBatch(all.Revision, [.. all.Changes.Select(OfNode).Where(changes => !changes.Events.IsEmpty)]);
                return true;
            }
            CompactedAt = history.CompactedAt;
            // While the index is not up to date, this watcher stays with the store.
            if (_joined is not { } joined || history.Progress.Value < joined.ChangedAt) return false;
            Reach(joined.At);
            history.Dispose();
            lock (_gate) _history = null;
        }
        return false;
    }

    public void Dispose()
    {
        _index.Leave(_node, this);
        _history?.Dispose();
    }

    /// <summary>Called by the index, in the order of the revisions.</summary>
    internal void Add(RevisionChanges changes)
    {
        lock (_gate)
        {
            if (_isBehind) return;
            if (_waiting.Count < MaxWaiting) _waiting.Enqueue(changes);
            else FallBehindFrom(_waiting.Peek().Revision.Value - 1);
        }
        _onReady();
    }

    /// <summary>The index stops. This watcher must read the changes after this revision from the store.</summary>
    internal void FallBehind(long passed)
    {
        lock (_gate)
        {
            if (!_isBehind) FallBehindFrom(_waiting.TryPeek(out RevisionChanges? next) ? next.Revision.Value - 1 : passed);
        }
        _onReady();
    }

    private RevisionChanges OfNode(RevisionChanges changes) =>
        changes with { Events = changes.Events.RemoveAll(change => !IsOfNode(change.Kv) && !IsOfNode(change.Previous)) };

    private bool IsOfNode(KeyValue? pod) => pod is { Value.IsEmpty: false } && PodsByNode.NodeOf(pod.Value.Span) == _node;

    private void FallBehindFrom(long revision)
    {
        // While it reads from the store, it has its own position, which may be before what the index passed on.
        if (_history is null) _position = Math.Max(_position, revision);
        _waiting.Clear();
        _isBehind = true;
    }

    private void Reach(long revision)
    {
        lock (_gate) _position = Math.Max(_position, revision);
    }

    /// <summary>Joins the index if necessary. The changes between its own position and the index are then read from the store.</summary>
    private void Join()
    {
        lock (_gate)
        {
            if (!_isBehind) return;
            _isBehind = false;
            _history ??= _index.Hub.Open(PodsByNode.Query(_position), _onReady);
        }
        // Changes that the index passes on from here on wait in the queue.
        _joined = _index.Join(_node, this);
        if (_joined is not null) return;
        lock (_gate) _isBehind = true;
    }

    private bool TryTakeWaiting([NotNullWhen(true)] out WatchBatch? batch)
    {
        batch = null;
        lock (_gate)
        {
            while (_waiting.TryDequeue(out RevisionChanges? next))
            {
                // It was already read from the store.
                if (next.Revision.Value <= _position) continue;
                _position = next.Revision.Value;
                batch = new WatchBatch(next.Revision, [next]);
                return true;
            }
        }
        return false;
    }
}
