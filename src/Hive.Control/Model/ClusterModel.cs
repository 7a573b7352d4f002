using System.Text;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control;

/// <summary>
/// The decoded objects of the cluster at one revision. Every queen keeps it up to date from the
/// stream of changes. It is not read while it is being updated. All enumerations are sorted by key.
/// Not thread-safe.
/// </summary>
/// <param name="storage">How objects are stored. Null: without encryption.</param>
/// <param name="shared">Shares the decoded objects with the API server of this member. Null if there is none.</param>
/// <param name="store">The store whose changes the model gets. With it, large content is not kept twice.</param>
public sealed class ClusterModel(StorageCodec? storage = null, DecodedObjects? shared = null, Func<StoreSnapshot>? store = null)
{
    private static readonly StorageCodec Plain = new(EncryptionKeys.None);
    private readonly StorageCodec _storage = storage ?? Plain;
    private readonly StoredContent? _content = store is null ? null : new StoredContent(store, storage ?? Plain);
    private readonly SortedDictionary<string, SortedDictionary<string, SortedDictionary<string, Stored>>> _resources = new(
        StringComparer.Ordinal);
    private readonly Dictionary<ObjectKey, Stored> _byKey = [];
    private readonly KeyIndex _byOwner = new();
    private readonly KeyIndex _byNode = new();
    private readonly KeyIndex _byLabel = new();
    private readonly KeyIndex _orphans = new();
    private readonly Dictionary<string, ObjectKey> _byUid = new(StringComparer.Ordinal);
    private readonly DecodedObjects? _shared = shared;
    private readonly DecodedObjects _decoded = shared ?? new DecodedObjects();

    /// <summary>The model contains all changes up to this revision.</summary>
    public Revision At { get; private set; } = Revision.Zero;

    /// <summary>Number of records.</summary>
    public int Count => _byKey.Count;

    /// <summary>
    /// Records with invalid JSON. They are treated as absent, so that they cannot cause errors.
    /// </summary>
    public SortedSet<ObjectKey> Unreadable { get; } = [];

    /// <summary>
    /// Remembers objects that this member's control plane has proposed. If the same bytes come back
    /// as a change, they need not be decoded again.
    /// </summary>
    internal void Expect(IEnumerable<EncodedObject> proposed)
    {
        foreach (var written in proposed) _decoded.Expect(written.StoreKey, written.Bytes, written.Value);
    }

    /// <summary>Applies the changes of one revision. Returns them decoded, in order.</summary>
    public List<Change> Apply(RevisionChanges changes)
    {
        Invariant.Check(changes.Revision > At, $"model at {At}, changes of {changes.Revision}");
        var decoded = new List<Change>(changes.Events.Length);
        foreach (var changed in changes.Events)
        {
            if (!ObjectKey.TryParse(changed.Kv.Key.Span, out var key)) continue;
            Stored? before = Find(key);
            Stored? after = changed.Kind == StoreEventKind.Put ? Decode(key, changed.Kv, before, changed.Previous) : null;
            if (changed.Kind == StoreEventKind.Delete)
            {
                Unreadable.Remove(key);
                _shared?.Forget(Encoding.UTF8.GetString(changed.Kv.Key.Span));
            }
            if (before is null && after is null) continue;
            after?.UnchangedSince = changes.Stamp.Log;
            after?.TaintedSince = before is null || GainsUndatedTaint(before, after) ? changes.Stamp.Log : before.TaintedSince;
            Replace(key, before, after);
            decoded.Add(new Change(key, before, after, changes.Revision));
        }
        At = changes.Revision;
        return decoded;
    }

    /// <summary>
    /// Replaces the whole model by a snapshot. Used at the start, and when single changes could not
    /// be followed any more.
    /// </summary>
    public void Load(StoreSnapshot snapshot) => Load(ModelScan.All(snapshot), snapshot.Revision, snapshot.Stamp.Log);

    /// <summary>Like <see cref="Load(StoreSnapshot)"/>, with the pairs of a given revision.</summary>
    public void Load(IEnumerable<KeyValue> pairs, Revision at, LogTime time = default)
    {
        Invariant.Check(at >= At);
        Clear();
        foreach (var pair in pairs)
        {
            if (!ObjectKey.TryParse(pair.Key.Span, out var key)) continue;
            if (Decode(key, pair, null, null) is not { } stored) continue;
            stored.UnchangedSince = stored.TaintedSince = time;
            Replace(key, null, stored);
        }
        At = at;
    }

    /// <summary>Makes a model of decoded built-in objects, for questions that need no revisions.</summary>
    internal static ClusterModel Of(IEnumerable<HiveObject> objects)
    {
        var model = new ClusterModel();
        foreach (HiveObject value in objects)
        {
            var key = new ObjectKey(KindCatalog.BuiltIn.Of(value).QualifiedResource, value.Namespace, value.Name);
            model.Replace(key, null, RecordDecoding.Take(key, Revision.Zero, Revision.Zero, value));
        }
        return model;
    }

    public Stored? Find(in ObjectKey key) => _byKey.TryGetValue(key, out var stored) ? stored : null;

    /// <summary>The object with this UID, of any kind.</summary>
    public Stored? FindUid(string uid) => _byUid.TryGetValue(uid, out var key) ? Find(key) : null;

    public IEnumerable<Stored> All(string resource, string? ns = null)
    {
        if (!_resources.TryGetValue(resource, out var namespaces)) yield break;
        if (ns is not null)
        {
            if (!namespaces.TryGetValue(ns, out var names)) yield break;
            foreach (var stored in names.Values) yield return stored;
            yield break;
        }
        foreach (var names in namespaces.Values)
        {
            foreach (var stored in names.Values) yield return stored;
        }
    }

    /// <summary>All records of all kinds, sorted by key.</summary>
    public IEnumerable<Stored> Everything() => _resources.Keys.SelectMany(resource => All(resource));

    /// <summary>All objects of all kinds in a namespace.</summary>
    public IEnumerable<Stored> InNamespace(string ns) => _resources.Keys.SelectMany(resource => All(resource, ns));

    public IEnumerable<Stored> OwnedBy(string uid) => Resolve(_byOwner.Of(uid));

    public IEnumerable<Stored> PodsOn(string node) => Resolve(_byNode.Of(node));

    /// <summary>Objects that match the selector. Uses the most selective label index.</summary>
    public IEnumerable<Stored> Matching(string resource, string ns, Selector selector)
    {
        SortedSet<ObjectKey>? smallest = null;
        foreach (var (label, value) in selector.Equalities)
        {
            var bucket = _byLabel.Of(LabelBucket(resource, ns, label, value));
            if (smallest is null || bucket.Count < smallest.Count) smallest = bucket;
        }
        var candidates = smallest is null ? All(resource, ns) : Resolve(smallest);
        return candidates.Where(stored => selector.Matches(stored.Metadata.Labels));
    }

    /// <summary>Pods and ReplicaSets that match the selector and have no controller.</summary>
    public IEnumerable<Stored> Orphans(string resource, string ns, Selector selector) =>
        Resolve(_orphans.Of($"{resource}\n{ns}")).Where(stored => selector.Matches(stored.Metadata.Labels));

    /// <param name="previous">The version before this one, as the store had it.</param>
    private Stored? Decode(in ObjectKey key, KeyValue pair, Stored? before, KeyValue? previous)
    {
        string storeKey = Encoding.UTF8.GetString(pair.Key.Span);
        var own = _decoded.Take(storeKey, pair.Value) is { } known
            ? RecordDecoding.Take(key, pair.CreateRevision, pair.ModRevision, known)
            : null;
        (Stored, ReadOnlyMemory<byte>)? earlier =
            before is not null && previous?.ModRevision == before.ModifiedAt ? (before, previous.Value) : null;
        if ((own ?? RecordDecoding.Read(key, pair, _storage, earlier)) is { } stored)
        {
            Unreadable.Remove(key);
            stored = _content?.Shrink(stored, pair.Value.Length) ?? stored;
            if (stored.IsUnread || stored.Content is not null) _shared?.Forget(storeKey);
            else if (IsShared(stored.Object)) _shared?.Keep(storeKey, stored.ModifiedAt, stored.Object!);
            return stored;
        }
        Unreadable.Add(key);
        _shared?.Forget(storeKey);
        return null;
    }

    /// <summary>
    /// The API server reads custom resources by their schema, and must know whether a Secret could
    /// be decrypted.
    /// </summary>
    private static bool IsShared(HiveObject? value) => value is not (null or CustomObject or Secret);

    private void Replace(in ObjectKey key, Stored? before, Stored? after)
    {
        if (after is null) _byKey.Remove(key);
        else _byKey[key] = after;
        if (before is not null && after is not null && SameIndexes(before, after))
        {
            FollowNode(before, after);
            _resources[key.Resource][key.Namespace][key.Name] = after;
            return;
        }
        if (before is not null) Unindex(before);
        if (after is null)
        {
            var namespaces = _resources[key.Resource];
            var names = namespaces[key.Namespace];
            names.Remove(key.Name);
            if (names.Count == 0) namespaces.Remove(key.Namespace);
            return;
        }
        if (!_resources.TryGetValue(key.Resource, out var within)) _resources[key.Resource] = within = new(StringComparer.Ordinal);
        if (!within.TryGetValue(key.Namespace, out var byName)) within[key.Namespace] = byName = new(StringComparer.Ordinal);
        byName[key.Name] = after;
        Index(after);
    }

    /// <summary>
    /// True if both objects have the same index entries, except for a pod's node. This is usually
    /// the case.
    /// </summary>
    private static bool SameIndexes(Stored before, Stored after)
    {
        var (old, now) = (before.Metadata, after.Metadata);
        return old.Uid == now.Uid && old.Labels.Equals(now.Labels)
            && old.OwnerReferences.SequenceEqual(now.OwnerReferences);
    }

    private static bool GainsUndatedTaint(Stored before, Stored after) => before is Stored<Node> old && after is Stored<Node> node
        && node.Value.Spec.Taints.Except(old.Value.Spec.Taints).Any(taint => taint is { Effect: TaintEffect.NoExecute, TimeAdded: null });

    private void FollowNode(Stored before, Stored after)
    {
        string old = NodeOf(before), now = NodeOf(after);
        if (old == now) return;
        if (old.Length > 0) _byNode.Remove(old, before.Key);
        if (now.Length > 0) _byNode.Add(now, after.Key);
    }

    /// <summary>The node of a pod. Empty for a pod without a node, and for other objects.</summary>
    private static string NodeOf(Stored stored) => (stored as Stored<Pod>)?.Value.Spec.NodeName ?? "";

    private void Index(Stored stored)
    {
        var metadata = stored.Metadata;
        foreach (var owner in metadata.OwnerReferences) _byOwner.Add(owner.Uid, stored.Key);
        if (NodeOf(stored) is { Length: > 0 } node) _byNode.Add(node, stored.Key);
        foreach (var (label, text) in metadata.Labels)
        {
            _byLabel.Add(LabelBucket(stored.Key.Resource, stored.Key.Namespace, label, text), stored.Key);
        }
        if (metadata.Uid.Length > 0) _byUid[metadata.Uid] = stored.Key;
        if (CanBeAdopted(stored) && OwnerFacts.ControllerOf(stored.Object!) is null)
        {
            _orphans.Add(OrphanBucket(stored.Key), stored.Key);
        }
    }

    private void Unindex(Stored stored)
    {
        var metadata = stored.Metadata;
        foreach (var owner in metadata.OwnerReferences) _byOwner.Remove(owner.Uid, stored.Key);
        if (NodeOf(stored) is { Length: > 0 } node) _byNode.Remove(node, stored.Key);
        foreach (var (label, text) in metadata.Labels)
        {
            _byLabel.Remove(LabelBucket(stored.Key.Resource, stored.Key.Namespace, label, text), stored.Key);
        }
        if (_byUid.TryGetValue(metadata.Uid, out var named) && named == stored.Key) _byUid.Remove(metadata.Uid);
        if (CanBeAdopted(stored)) _orphans.Remove(OrphanBucket(stored.Key), stored.Key);
    }

    private IEnumerable<Stored> Resolve(SortedSet<ObjectKey> keys)
    {
        foreach (var key in keys) yield return Find(key) ?? throw Invariant.Fail($"index names {key}, which is absent");
    }

    private void Clear()
    {
        _resources.Clear();
        _byOwner.Clear();
        _byNode.Clear();
        _byLabel.Clear();
        _orphans.Clear();
        _byUid.Clear();
        Unreadable.Clear();
        _shared?.Clear();
        _byKey.Clear();
    }

    private static bool CanBeAdopted(Stored stored) => stored is Stored<Pod> or Stored<ReplicaSet> or Stored<ControllerRevision>;

    private static string OrphanBucket(in ObjectKey key) => $"{key.Resource}\n{key.Namespace}";

    private static string LabelBucket(string resource, string ns, string label, string value) => $"{resource}\n{ns}\n{label}\n{value}";
}
