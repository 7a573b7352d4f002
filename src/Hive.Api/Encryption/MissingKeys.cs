using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Encryption;

/// <summary>Finds encrypted objects whose keys are missing.</summary>
public static class MissingKeys
{
    /// <summary>
    /// The names of the missing keys, if none of the encrypted objects can be read. Otherwise
    /// empty: a single value with an unknown key may have been written by any client of the store,
    /// and must not prevent a queen from starting.
    /// </summary>
    public static IReadOnlyList<string> Find(StoreSnapshot state, EncryptionKeys keys)
    {
        var needed = new SortedSet<string>(Confidential(state).Select(found => EncryptionKeys.KeyNameOf(found.Kv.Value.Span))
            .OfType<string>(), StringComparer.Ordinal);
        return needed.Any(name => keys.Find(name) is not null) ? [] : [.. needed];
    }

    /// <summary>
    /// Like <see cref="Find"/>, but a key counts only if it decrypts an object. The first key of
    /// every cluster has the same name, so the name says nothing about a state of another cluster.
    /// </summary>
    public static IReadOnlyList<string> FindByDecrypting(StoreSnapshot state, EncryptionKeys keys)
    {
        var needed = new SortedSet<string>(StringComparer.Ordinal);
        foreach ((_, KeyValue pair) in Confidential(state))
        {
            if (EncryptionKeys.KeyNameOf(pair.Value.Span) is not { } name) continue;
            if (keys.Decrypt(pair.Key.Span, pair.Value, out _) is not null) return [];
            needed.Add(name);
        }
        return [.. needed];
    }

    internal static IEnumerable<(KindDefinition Kind, KeyValue Kv)> Confidential(StoreSnapshot at) =>
        from kind in KindCatalog.BuiltIn.Stored
        where kind.IsConfidential
        let prefix = KeySpace.Bytes(kind.StoragePrefix(""))
        from kv in at.Scan(prefix, KeySpace.End(prefix))
        select (kind, kv);
}
