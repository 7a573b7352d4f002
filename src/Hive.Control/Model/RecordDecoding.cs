using System.Text;
using System.Text.Json;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Control;

/// <summary>
/// Decodes the store's records for the model. Kubernetes objects are decoded by the catalogue of
/// kinds, and Hive's own records by their key. For a kind without its own type, metadata and JSON
/// are kept.
/// </summary>
internal static class RecordDecoding
{
    private abstract class RecordReader
    {
        /// <summary>Null if the value is invalid.</summary>
        /// <param name="before">The previous version of the record with its bytes, if they are known.</param>
        public abstract Stored? Read(
            in ObjectKey key, KeyValue pair, StorageCodec storage, (Stored Record, ReadOnlyMemory<byte> Bytes)? before);

        /// <summary>
        /// Like <see cref="Read"/>, for an object that is already decoded. Null if it has another
        /// type.
        /// </summary>
        public virtual Stored? Take(in ObjectKey key, Revision created, Revision modified, HiveObject value) => null;
    }

    private sealed class EventReader(RecordReader inner) : RecordReader
    {
        public override Stored? Read(
            in ObjectKey key, KeyValue pair, StorageCodec storage, (Stored Record, ReadOnlyMemory<byte> Bytes)? before) =>
            UnreadEvent.Of(key, pair.Value.Span) is { } unread
                ? new Stored<Event>(key, pair.CreateRevision, pair.ModRevision, unread)
                : inner.Read(key, pair, storage, null);

        public override Stored? Take(in ObjectKey key, Revision created, Revision modified, HiveObject value) =>
            inner.Take(key, created, modified, value);
    }

    private sealed class ObjectReader<T>(KindDefinition kind) : RecordReader where T : HiveObject
    {
        public override Stored? Read(
            in ObjectKey key, KeyValue pair, StorageCodec storage, (Stored Record, ReadOnlyMemory<byte> Bytes)? before)
        {
            EarlierVersion? earlier = before is { Record: Stored<T> { HasDuplicates: false, Content: null } known }
                ? new EarlierVersion(before.Value.Bytes, known.Value)
                : null;
            if (storage.Read(kind, pair.Key.Span, pair.Value, earlier) is { Ok: true } read)
            {
                return new Stored<T>(key, pair.CreateRevision, pair.ModRevision, (T)read.Value) { HasDuplicates = read.HasDuplicates };
            }
            // A Secret that cannot be decrypted must still be known by name. Otherwise it would not be deleted together with its
            // namespace.
            if (EncryptionKeys.KeyNameOf(pair.Value.Span) is null) return null;
            HiveObject named = kind.Blank() with { Metadata = new ObjectMeta { Name = key.Name, Namespace = key.Namespace } };
            return new Stored<T>(key, pair.CreateRevision, pair.ModRevision, (T)named);
        }

        public override Stored? Take(in ObjectKey key, Revision created, Revision modified, HiveObject value) =>
            value is T known ? new Stored<T>(key, created, modified, known) : null;
    }

    private sealed class RecordOf<T>(Func<ReadOnlyMemory<byte>, T?> read) : RecordReader where T : class
    {
        public override Stored? Read(
            in ObjectKey key, KeyValue pair, StorageCodec storage, (Stored Record, ReadOnlyMemory<byte> Bytes)? before) =>
            read(pair.Value) is { } value ? new Stored<T>(key, pair.CreateRevision, pair.ModRevision, value) : null;
    }

    private sealed class ReaderOfKind : IKindVisitor<RecordReader>
    {
        public RecordReader Visit<T>(KindDefinition<T> kind) where T : HiveObject, new() => new ObjectReader<T>(kind);
    }

    private static readonly Dictionary<string, RecordReader> Readers = AllReaders();
    private static readonly RecordOf<CustomObject> WithoutType = new(
        value => HiveJson.Read<CustomObject>(value) is { Ok: true } read ? read.Value : null);

    /// <summary>
    /// Null if the value is invalid. Clients can write any bytes to any key through the etcd API.
    /// </summary>
    public static Stored? Read(in ObjectKey key, KeyValue pair, StorageCodec storage, (Stored Record, ReadOnlyMemory<byte> Bytes)? before)
    {
        try
        {
            return (Readers.GetValueOrDefault(key.Resource) ?? WithoutType).Read(key, pair, storage, before);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Makes the record of an object that this process has encoded itself.</summary>
    public static Stored? Take(in ObjectKey key, Revision created, Revision modified, HiveObject value) =>
        Readers.GetValueOrDefault(key.Resource)?.Take(key, created, modified, value);

    private static Dictionary<string, RecordReader> AllReaders()
    {
        var ofKind = new ReaderOfKind();
        var readers = KindCatalog.BuiltIn.Stored.ToDictionary(kind => kind.QualifiedResource, kind => kind.Accept(ofKind),
            StringComparer.Ordinal);
        readers[Resources.Events] = new EventReader(readers[Resources.Events]);
        readers.Add(Resources.Sessions, new RecordOf<SessionRecord>(SessionRecords.Read));
        readers.Add(Resources.Queens, new RecordOf<QueenRecord>(QueenRecord.Read));
        readers.Add(Resources.ClusterCa, new RecordOf<TextRecord>(value => new TextRecord(Encoding.UTF8.GetString(value.Span))));
        readers.Add(Resources.RemovedNodes, readers[Resources.ClusterCa]);
        readers.Add(Resources.ScalingHistories, readers[Resources.ClusterCa]);
        readers.Add(Resources.Settings, new RecordOf<ClusterSettings>(ClusterSettings.Read));
        return readers;
    }
}
