using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Primitives;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>
/// Knows the pods of each node, and tells watchers about changes of one node's pods. Every drone lists and watches the pods of its node.
/// Without this index, each list would read all pods of the cluster, and each change of a pod would be compared with the selector of
/// every drone.
/// </summary>
public sealed class PodsByNode(IQueen queen)
{
    private const int TurnBytes = 1 << 20;

    private static readonly byte[] Prefix = KeySpace.Bytes(ObjectStorage.PrefixOf(KindOf<Pod>.Definition, ""));
    private static readonly byte[] End = KeySpace.End(Prefix);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<PodWatcher>> _watchers = new(StringComparer.Ordinal);

    /// <summary>The node of each pod that has one. A pod's key is a text in Latin-1, which can hold any bytes.</summary>
    private readonly Dictionary<string, string> _nodes = new(StringComparer.Ordinal);

    /// <summary>The keys of the pods of each node.</summary>
    private readonly Dictionary<string, SortedSet<string>> _pods = new(StringComparer.Ordinal);

    /// <summary>The last revision that changed a pod of each node. For other nodes it is at most <see cref="_othersChangedAt"/>.</summary>
    private readonly Dictionary<string, long> _changedAt = new(StringComparer.Ordinal);
    private long _othersChangedAt;

    /// <summary>Null while the index is not up to date.</summary>
    private Watcher? _source;

    /// <summary>All changes up to this revision are in the index and were passed on.</summary>
    private long _passed;

    /// <summary>False for copies of a cluster and for a stopping queen, which have no index.</summary>
    public bool IsRunning { get; private set; }

    internal static WatchQuery Query(long after) => new(Prefix, End, new Revision(after + 1));

    internal WatchHub Hub => queen.Store.Watches;

    /// <summary>Keeps the index up to date until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        IsRunning = true;
        try
        {
            while (true) await FollowAsync(run);
        }
        finally
        {
            IsRunning = false;
        }
    }

    /// <summary>Fills the index and keeps it up to date until it must be filled again.</summary>
    private async Task FollowAsync(LoopRun run)
    {
        var wake = new WakeSignal();
        StoreSnapshot state = queen.Store.Snapshot();
        using Watcher source = Hub.Open(Query(state.Revision.Value), wake.Set);
        Fill(state, source);
        try
        {
            while (true)
            {
                while (TakeChanges()) run.Cancellation.ThrowIfCancellationRequested();
                if (Progress is null) return;
                await run.IdleAsync(wake.WaitAsync(run.Cancellation));
            }
        }
        finally
        {
            lock (_gate)
            {
                _source = null;
                foreach (PodWatcher watcher in _watchers.Values.SelectMany(some => some)) watcher.FallBehind(_passed);
            }
        }
    }

    /// <summary>
    /// The keys of the node's pods at the returned revision, sorted. Null while the index has not
    /// reached the wanted revision.
    /// </summary>
    public (Revision At, IReadOnlyList<byte[]> Keys)? PodsOf(string node, Revision atLeast)
    {
        lock (_gate)
        {
            // The caller takes waiting changes itself, because the thread pool may be busy for seconds after the death of a leader.
            while (_source?.Progress < atLeast && TakeChanges())
            {
            }
            if (_source?.Progress is not { } at || at < atLeast) return null;
            return (at, [.. (_pods.GetValueOrDefault(node) ?? []).Select(Encoding.Latin1.GetBytes)]);
        }
    }

    /// <summary>Opens a watcher for the pods of a node.</summary>
    /// <param name="onReady">Called when a reader that found nothing may now find something. Must not block.</param>
    public IWatcher Watch(string node, long after, Action onReady) => new PodWatcher(this, node, after, onReady);

    /// <summary>
    /// Adds a watcher. It gets all changes after <c>At</c>, and no pod of its node has changed between <c>ChangedAt</c> and that.
    /// Null while the index is not up to date.
    /// </summary>
    internal (long At, long ChangedAt)? Join(string node, PodWatcher watcher)
    {
        lock (_gate)
        {
            if (!_watchers.TryGetValue(node, out List<PodWatcher>? some)) _watchers[node] = some = [];
            if (!some.Contains(watcher)) some.Add(watcher);
            return _source is null ? null : (_source.Progress.Value, _changedAt.GetValueOrDefault(node, _othersChangedAt));
        }
    }

    internal void Leave(string node, PodWatcher watcher)
    {
        lock (_gate)
        {
            if (_watchers.TryGetValue(node, out List<PodWatcher>? some) && some.Remove(watcher) && some.Count == 0) _watchers.Remove(node);
        }
    }

    /// <summary>The revision up to which all changes were passed on. Null while the index is not up to date.</summary>
    internal long? Progress
    {
        get
        {
            lock (_gate) return _source?.Progress.Value;
        }
    }

    /// <summary>The name of the node in an encoded pod. Empty if the pod has none.</summary>
    internal static string NodeOf(ReadOnlySpan<byte> pod)
    {
        // Most new pods have no node, and searching is much cheaper than parsing.
        if (pod.IndexOf("nodeName"u8) < 0 && pod.IndexOf("\\u"u8) < 0) return "";
        try
        {
            var reader = DeepJson.Reader(pod);
            if (!Enter(ref reader, "spec"u8) || !Find(ref reader, "nodeName"u8)) return "";
            return reader.TokenType == JsonTokenType.String ? reader.GetString() ?? "" : "";
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // A client wrote something else through the etcd API. Texts that are not Unicode are no JsonException.
            return "";
        }
    }

    private static bool Enter(ref Utf8JsonReader reader, ReadOnlySpan<byte> name) =>
        reader.Read() && reader.TokenType == JsonTokenType.StartObject && Find(ref reader, name)
            && reader.TokenType == JsonTokenType.StartObject;

    /// <summary>Moves to the value of a property of the present object.</summary>
    private static bool Find(ref Utf8JsonReader reader, ReadOnlySpan<byte> name)
    {
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool found = reader.ValueTextEquals(name);
            reader.Read();
            if (found) return true;
            reader.Skip();
        }
        return false;
    }

    private void Fill(StoreSnapshot state, Watcher source)
    {
        // Without a source, the index has no readers.
        _nodes.Clear();
        _pods.Clear();
        _changedAt.Clear();
        _othersChangedAt = state.Revision.Value;
        foreach (KeyValue pod in state.Scan(Prefix, End)) Move(Encoding.Latin1.GetString(pod.Key.Span), "", NodeOf(pod.Value.Span));
        lock (_gate) (_source, _passed) = (source, state.Revision.Value);
    }

    /// <summary>Takes the next changes. False if there are none, or if the index must be filled again.</summary>
    private bool TakeChanges()
    {
        // The lock is held from taking the changes until they are in the index, because readers compare with the source's progress.
        lock (_gate)
        {
            if (_source is not { } source) return false;
            if (!source.TryTake(TurnBytes, out WatchBatch? batch))
            {
                if (source.CompactedAt is not null) _source = null;
                return false;
            }
            // If an error interrupts this, the index stays out of date until it is filled again.
            _source = null;
            foreach (RevisionChanges changes in batch.Changes)
            {
                Take(changes);
                _passed = changes.Revision.Value;
            }
            _source = source;
            return true;
        }
    }

    private void Take(RevisionChanges changes)
    {
        var news = new SortedDictionary<string, ImmutableArray<StoreEvent>.Builder>(StringComparer.Ordinal);
        foreach (StoreEvent change in changes.Events)
        {
            string key = Encoding.Latin1.GetString(change.Kv.Key.Span);
            string before = _nodes.GetValueOrDefault(key, "");
            string after = change.Kind == StoreEventKind.Put ? NodeOf(change.Kv.Value.Span) : "";
            Collect(before, change, news);
            if (before != after)
            {
                Collect(after, change, news);
                Move(key, before, after);
                NoteChange(after, changes.Revision.Value);
            }
            NoteChange(before, changes.Revision.Value);
        }
        foreach ((string node, ImmutableArray<StoreEvent>.Builder events) in news)
        {
            RevisionChanges some = changes with { Events = events.ToImmutable() };
            foreach (PodWatcher watcher in _watchers[node]) watcher.Add(some);
        }
    }

    /// <summary>A node without pods gets no entry, so that removed nodes leave nothing behind.</summary>
    private void NoteChange(string node, long revision)
    {
        if (_pods.ContainsKey(node)) _changedAt[node] = revision;
        else if (node.Length > 0)
        {
            _changedAt.Remove(node);
            _othersChangedAt = revision;
        }
    }

    /// <summary>Moves a pod to another node. An empty name stands for no node.</summary>
    private void Move(string pod, string before, string after)
    {
        if (before.Length > 0)
        {
            _nodes.Remove(pod);
            _pods[before].Remove(pod);
            if (_pods[before].Count == 0) _pods.Remove(before);
        }
        if (after.Length == 0) return;
        _nodes[pod] = after;
        if (!_pods.TryGetValue(after, out SortedSet<string>? pods)) _pods[after] = pods = new SortedSet<string>(StringComparer.Ordinal);
        pods.Add(pod);
    }

    private void Collect(string node, StoreEvent change, SortedDictionary<string, ImmutableArray<StoreEvent>.Builder> news)
    {
        if (!_watchers.ContainsKey(node)) return;
        if (!news.TryGetValue(node, out ImmutableArray<StoreEvent>.Builder? events))
        {
            news[node] = events = ImmutableArray.CreateBuilder<StoreEvent>();
        }
        events.Add(change);
    }
}
