using System.Collections.Immutable;
using System.Text;
using Hive.Api.Limits;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>An object from a snapshot, with its resourceVersion.</summary>
/// <param name="Kv">The stored pair.</param>
public readonly record struct Stored<T>(T Value, KeyValue Kv) where T : HiveObject
{
    public Revision ModifiedAt => Kv.ModRevision;
}

/// <summary>
/// Reads and writes Kubernetes objects in the store. Decoded objects are cached by kind, key and
/// mod revision. The stored JSON has no resourceVersion. It is the pair's mod revision and is added
/// when the object is read.
/// </summary>
/// <param name="codec">How objects are stored. Null: without encryption.</param>
/// <param name="shared">What this member's control plane has decoded; null: nothing.</param>
public sealed class ObjectStorage(IQueen queen, ApiLimits limits, StorageCodec? codec = null, DecodedObjects? shared = null)
{
    private readonly StorageCodec _codec = codec ?? new StorageCodec(EncryptionKeys.None);
    private readonly RevisionCache<(KindDefinition Kind, string Key, long Revision), HiveObject> _cache = new(
        limits.DecodedObjects, limits.DecodedBytes);

    /// <summary>This queen's own state, without a read barrier.</summary>
    public StoreSnapshot Local => queen.Store.Snapshot();

    public static string KeyOf(KindDefinition kind, string space, string name) => kind.StorageKey(space, name);

    /// <summary>Key prefix of all objects of a kind, or of those in one namespace.</summary>
    public static string PrefixOf(KindDefinition kind, string space) => kind.StoragePrefix(space);

    public Stored<HiveObject>? Find(StoreSnapshot at, KindDefinition kind, string space, string name)
    {
        KeyValue? kv = at.Get(KeySpace.Bytes(KeyOf(kind, space, name)));
        return kv is null ? null : new Stored<HiveObject>(Decode(kind, kv), kv);
    }

    public Stored<T>? Find<T>(StoreSnapshot at, string space, string name) where T : HiveObject
    {
        Stored<HiveObject>? found = Find(at, KindOf<T>.Definition, space, name);
        return found is { } stored ? new Stored<T>((T)stored.Value, stored.Kv) : null;
    }

    /// <summary>
    /// Like <see cref="Find(StoreSnapshot, KindDefinition, string, string)"/>, for deleting an
    /// object. If it cannot be decrypted, returns an object with only its name.
    /// </summary>
    public Stored<HiveObject>? FindToRemove(StoreSnapshot at, KindDefinition kind, string space, string name)
    {
        try
        {
            return Find(at, kind, space, name);
        }
        catch (UndecryptableObjectException)
        {
            KeyValue kv = at.Get(KeySpace.Bytes(KeyOf(kind, space, name)))!;
            return new Stored<HiveObject>(kind.Blank() with
            {
                Metadata = new ObjectMeta { Name = name, Namespace = space, ResourceVersion = kv.ModRevision.ToString() },
            }, kv);
        }
    }

    /// <summary>Iterates over all objects of a kind, sorted by key. An empty namespace means all.</summary>
    public IEnumerable<T> Scan<T>(StoreSnapshot at, string space) where T : HiveObject => Scan(at, KindOf<T>.Definition, space).Cast<T>();

    /// <inheritdoc cref="Scan{T}(StoreSnapshot, string)"/>
    public IEnumerable<HiveObject> Scan(StoreSnapshot at, KindDefinition kind, string space)
    {
        byte[] prefix = KeySpace.Bytes(PrefixOf(kind, space));
        foreach (KeyValue kv in at.Scan(prefix, KeySpace.End(prefix))) yield return Decode(kind, kv);
    }

    /// <summary>
    /// The value to write for an object. When it comes back from the log, it need not be decoded
    /// here.
    /// </summary>
    public byte[] Encode(KindDefinition kind, HiveObject value)
    {
        byte[] encoded = _codec.Write(kind, value);
        if (shared is not null && IsShared(kind))
        {
            shared.Expect(KeyOf(kind, value.Metadata.Namespace, value.Metadata.Name), encoded, WithRevision(value, ""));
        }
        return encoded;
    }

    /// <summary>
    /// Custom resources are read by their schema, and of a Secret it must be known whether it could
    /// be decrypted.
    /// </summary>
    private static bool IsShared(KindDefinition kind) =>
        kind is { IsStorageVersion: true, IsConfidential: false } && kind.Schema is not CustomSchema;

    private static HiveObject WithRevision(HiveObject value, string revision) =>
        value.Metadata.ResourceVersion == revision ? value : value with { Metadata = value.Metadata with { ResourceVersion = revision } };

    /// <summary>Decodes the object in a pair, or takes it from the cache.</summary>
    /// <exception cref="UndecryptableObjectException">The object is encrypted, and this queen
    /// cannot decrypt it.</exception>
    public HiveObject Decode(KindDefinition kind, KeyValue kv)
    {
        string key = Encoding.UTF8.GetString(kv.Key.Span);
        if (shared is not null && IsShared(kind) && shared.Find(key, kv.ModRevision, kv.Value) is { } present)
        {
            return WithRevision(present, kv.ModRevision.ToString());
        }
        if (_cache.Find((kind, key, kv.ModRevision.Value)) is { } known) return known;
        HiveObject value = DecodeAt(kind, kv, kv.ModRevision);
        _cache.Add((kind, key, kv.ModRevision.Value), value, kv.Value.Length);
        return value;
    }

    /// <summary>
    /// Decodes the object in a pair and sets another revision. A deleted object gets the revision
    /// of its deletion.
    /// </summary>
    public HiveObject DecodeAt(KindDefinition kind, KeyValue kv, Revision shownAs)
    {
        Decoded<HiveObject> decoded = _codec.Read(kind, kv.Key.Span, kv.Value);
        if (decoded.Ok)
        {
            HiveObject value = decoded.Value;
            return value with { Metadata = value.Metadata with { ResourceVersion = shownAs.ToString() } };
        }
        // If a Secret were returned without its content, pods and controllers would treat it as empty.
        if (EncryptionKeys.KeyNameOf(kv.Value.Span) is not null)
        {
            throw new UndecryptableObjectException(Encoding.UTF8.GetString(kv.Key.Span), decoded.Error);
        }
        // The value is invalid, because a client wrote it through the etcd API. Return an object with only its name, so that
        // users can see and delete it.
        RegistryKeys.TryParse(Encoding.UTF8.GetString(kv.Key.Span), out RegistryKey? key);
        HiveObject broken = kind.Blank();
        return broken with
        {
            Metadata = new ObjectMeta
            {
                Name = key?.Name ?? "",
                Namespace = key?.Namespace ?? "",
                ResourceVersion = shownAs.ToString(),
                Annotations = StringMap.Of(("hive.io/undecodable", decoded.Error)),
            },
        };
    }

    /// <summary>The comparison "this key has not changed since it was read". Zero means absent.</summary>
    public static Comparison Unchanged(string key, Revision modifiedAt) =>
        new(CompareTarget.Mod, CompareResult.Equal, KeySpace.Bytes(key), Number: modifiedAt.Value);

    /// <summary>
    /// The comparison "nothing with this prefix was written after the revision". Protects a
    /// decision that depends on all objects with the prefix.
    /// </summary>
    public static Comparison NothingNewer(string prefix, Revision than)
    {
        byte[] from = KeySpace.Bytes(prefix);
        return new Comparison(CompareTarget.Mod, CompareResult.Less, from, KeySpace.End(from), than.Value + 1);
    }

    public static ImmutableArray<ReadOnlyMemory<byte>> Hidden(IEnumerable<string> names) =>
        [.. names.Order(StringComparer.Ordinal).Distinct(StringComparer.Ordinal)
            .Select(name => (ReadOnlyMemory<byte>)KeySpace.Bytes(name))];
}

/// <summary>
/// An encrypted object cannot be read, because its key is missing on this queen or its value was
/// changed.
/// </summary>
public sealed class UndecryptableObjectException(string key, string problem) : Exception($"{key} cannot be read: {problem}");
