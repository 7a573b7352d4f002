using System.Text;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Backups;

/// <summary>Reads objects from a state of the store, without an API server.</summary>
internal sealed class SavedState(StoreSnapshot state, StorageCodec codec)
{
    public StoreSnapshot Snapshot => state;

    /// <exception cref="BackupException">The object cannot be read.</exception>
    public T? Find<T>(string @namespace, string name) where T : HiveObject =>
        state.Get(KeySpace.Bytes(KindOf<T>.Definition.StorageKey(@namespace, name))) is { } pair
            ? (T)Read(KindOf<T>.Definition, pair)
            : null;

    /// <summary>Leaves out values that are no objects, which only a write through the etcd port can cause.</summary>
    /// <param name="namespace">Empty for all.</param>
    public IEnumerable<T> All<T>(string @namespace = "") where T : HiveObject => Pairs(KindOf<T>.Definition.StoragePrefix(@namespace))
        .Select(pair => codec.Read(KindOf<T>.Definition, pair.Key.Span, pair.Value)).Where(read => read.Ok).Select(read => (T)read.Value!);

    public IEnumerable<KeyValue> Pairs(string prefix) => state.Scan(KeySpace.Bytes(prefix), KeySpace.End(KeySpace.Bytes(prefix)));

    /// <exception cref="BackupException">The object cannot be read.</exception>
    public HiveObject Read(KindDefinition kind, KeyValue pair)
    {
        Decoded<HiveObject> read = codec.Read(kind, pair.Key.Span, pair.Value);
        return read.Ok ? read.Value : throw new BackupException($"{Encoding.UTF8.GetString(pair.Key.Span)} cannot be read: {read.Error}");
    }
}
