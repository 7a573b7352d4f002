using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>Writes what a queen has observed about a node into its Node. Admission cannot refuse that.</summary>
internal sealed class NodeObservations(ObjectStorage storage, StoreClient store)
{
    /// <summary>The time of the newest entry, by the leader's clock.</summary>
    public static Time TimeOf(StoreSnapshot at) => Time.From(new DateTimeOffset(at.Stamp.Wall.Ticks, TimeSpan.Zero));

    /// <summary>Has no effect if the node has changed meanwhile, or without a leader. The caller observes again then.</summary>
    public async ValueTask TryWriteAsync(Stored<Node> stored, NodeCondition condition, Time now, CancellationToken cancellation)
    {
        Node node = stored.Value;
        node = node with { Status = node.Status with { Conditions = node.Status.Conditions.With(condition, now) } };
        await TryWriteAsync(stored, node, cancellation);
    }

    /// <summary>Replaces the node, under the same conditions.</summary>
    public async ValueTask TryWriteAsync(Stored<Node> stored, Node node, CancellationToken cancellation)
    {
        KindDefinition kind = KindOf<Node>.Definition;
        string key = ObjectStorage.KeyOf(kind, "", node.Name);
        var put = new PutOperation(KeySpace.Bytes(key), storage.Encode(kind, node));
        var write = new TxnOperation([ObjectStorage.Unchanged(key, stored.ModifiedAt)], [put], []);
        await store.MutateAsync(new MutateCommand(write) { IsEssential = true }, cancellation);
    }
}
