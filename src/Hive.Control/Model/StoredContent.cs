using Hive.Objects;
using Hive.Store;

namespace Hive.Control;

/// <summary>
/// Leaves the content of large ConfigMaps, Secrets and custom resources in the store. Controllers
/// rarely read it, and decoded it would take at least twice the stored bytes on every member.
/// </summary>
/// <param name="store">This member's store. It may be newer than the model.</param>
internal sealed class StoredContent(Func<StoreSnapshot> store, StorageCodec storage)
{
    /// <summary>A smaller object stays decoded, because its metadata takes most of its memory.</summary>
    private const int LeastBytes = 2048;

    /// <summary>The record for the model: this one, or one that has only the outline of its object.</summary>
    public Stored Shrink(Stored whole, int storedBytes) => storedBytes < LeastBytes ? whole : whole switch
    {
        Stored<ConfigMap> map => Outlined(whole, map.Value with { Data = StringMap.Empty, BinaryData = [] }),
        Stored<Secret> secret => Outlined(whole, secret.Value with { Data = [] }),
        Stored<CustomObject> custom => Outlined(whole, custom.Value with { Content = [] }),
        _ => whole,
    };

    /// <summary>
    /// Decodes the version that the record stands for. Null if the store has replaced and forgotten
    /// it. A decision about it then fails, because it is guarded by that version's revision.
    /// </summary>
    public T? Read<T>(Stored<T> record) where T : class =>
        store().Versions(record.Key.ToStoreKey()).FirstOrDefault(version => version.Kv.ModRevision <= record.ModifiedAt) is { } found
        && found.Kv.ModRevision == record.ModifiedAt
            ? (RecordDecoding.Read(record.Key, found.Kv, storage, null) as Stored<T>)?.Value
            : null;

    private Stored<T> Outlined<T>(Stored whole, T outline) where T : class =>
        new(whole.Key, whole.CreatedAt, whole.ModifiedAt, outline) { Content = this };
}
