using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>
/// Finds the revisions that change a <see cref="NodeOutline"/>, once for all watchers of outlines. So the heartbeat of a node wakes none
/// of them.
/// </summary>
public sealed class OutlineChanges(KeyValueStore store, ObjectStorage storage)
{
    /// <summary>Between this and twice this many revisions are kept. A watcher that is further behind must list again.</summary>
    private const int KeptRevisions = 16_384;

    private const int TurnBytes = 1 << 20;

    private static readonly KindDefinition Kind = KindOf<Node>.Definition;
    private static readonly byte[] Prefix = KeySpace.Bytes(ObjectStorage.PrefixOf(Kind, ""));

    private readonly KeyValueStore _store = store;
    private readonly Lock _gate = new();
    private readonly HashSet<Reader> _readers = [];

    /// <summary>All revisions after <see cref="_knownAfter"/> that change an outline, in order.</summary>
    private readonly List<long> _revisions = [];
    private long _knownAfter;
    private Watcher? _source;

    /// <summary>Follows the nodes until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            var wake = new WakeSignal();
            long start = _store.Revision.Value;
            using Watcher source = _store.Watches.Open(new WatchQuery(Prefix, KeySpace.End(Prefix), new Revision(start + 1)), wake.Set);
            Begin(source, start);
            try
            {
                while (TakeChanges(source)) await run.IdleAsync(wake.WaitAsync(run.Cancellation));
            }
            finally
            {
                lock (_gate) _source = null;
            }
        }
    }

    /// <summary>Null if the changes after this revision are not known. The caller must then watch the store.</summary>
    /// <param name="onReady">Called when a reader that found nothing may now find something. Must not block.</param>
    public IWatcher? Watch(long after, Action onReady)
    {
        lock (_gate)
        {
            if (_source is null || after < _knownAfter) return null;
            var reader = new Reader(this, after, onReady);
            _readers.Add(reader);
            return reader;
        }
    }

    private void Begin(Watcher source, long after)
    {
        lock (_gate)
        {
            (_source, _knownAfter) = (source, after);
            _revisions.Clear();
            foreach (Reader reader in _readers) reader.Wake();
        }
    }

    /// <summary>False if the source cannot go on.</summary>
    private bool TakeChanges(Watcher source)
    {
        while (true)
        {
            // Readers compare with the source's progress, so the lock is held until its changes are in the list.
            lock (_gate)
            {
                if (!source.TryTake(TurnBytes, out WatchBatch? batch)) return source.CompactedAt is null;
                int before = _revisions.Count;
                _revisions.AddRange(batch.Changes.Where(changes => changes.Events.Any(Matters)).Select(changes => changes.Revision.Value));
                if (_revisions.Count == before) continue;
                foreach (Reader reader in _readers) reader.Wake();
                if (_revisions.Count < 2 * KeptRevisions) continue;
                _knownAfter = _revisions[KeptRevisions - 1];
                _revisions.RemoveRange(0, KeptRevisions);
            }
        }
    }

    private bool Matters(StoreEvent change) => change is not { Kind: StoreEventKind.Put, Previous: { } before }
        || !NodeOutline.AreSame((Node)storage.Decode(Kind, before), (Node)storage.Decode(Kind, change.Kv));

    private sealed class Reader(OutlineChanges all, long position, Action onReady) : IWatcher
    {
        public Revision? CompactedAt { get; private set; }

        public Revision Progress
        {
            get
            {
                Next();
                return new Revision(position);
            }
        }

        public bool TryTake(int maxBytes, [NotNullWhen(true)] out WatchBatch? batch)
        {
            batch = null;
            if (Next() is not { } next) return false;
            StoreSnapshot state = all._store.Snapshot();
            if (state.History(new Revision(next), out IEnumerable<RevisionChanges> history) != StoreError.None)
            {
                CompactedAt = state.OldestKept;
                return false;
            }
            RevisionChanges changes = history.First();
            ImmutableArray<StoreEvent> events = changes.Events.RemoveAll(change => !change.Kv.Key.Span.StartsWith(Prefix));
            batch = new WatchBatch(changes.Revision, [changes with { Events = events }]);
            position = next;
            return true;
        }

        public void Wake() => onReady();

        public void Dispose()
        {
            lock (all._gate) all._readers.Remove(this);
        }

        /// <summary>The next revision to deliver. If there is none, the reader moves on to the newest one that was examined.</summary>
        private long? Next()
        {
            lock (all._gate)
            {
                if (position < all._knownAfter) CompactedAt = all._store.Revision;
                if (CompactedAt is not null) return null;
                int found = all._revisions.BinarySearch(position + 1), index = found < 0 ? ~found : found;
                if (index < all._revisions.Count) return all._revisions[index];
                if (all._source is { } source) position = Math.Max(position, source.Progress.Value);
                return null;
            }
        }
    }
}
