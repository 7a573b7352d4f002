using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Features.Standby;

/// <summary>
/// One transaction on records. It holds only if its objects are unchanged since they were read.
/// It skips admission, because a webhook may need the very volume that fails over.
/// </summary>
internal sealed class StandbyWrites(StandbyServices services, StandbyCluster cluster)
{
    private readonly List<Comparison> _guards = [];
    private readonly List<Operation> _puts = [];

    public MutateCommand Command => new(new TxnOperation([.. _guards], [.. _puts], [])) { IsEssential = true };

    /// <param name="next">Null makes the volume one of the class <c>local</c>.</param>
    public void Record(PersistentVolume volume, StandbyRecord before, StandbyRecord? next)
    {
        if (next is not null && next.Primary != before.Primary)
        {
            Guard(HiveKeys.Session(before.Primary));
            Guard(ObjectStorage.KeyOf(KindOf<Node>.Definition, "", before.Primary));
            volume = volume with { Spec = volume.Spec with { NodeAffinity = LocalStorage.AffinityTo(next.Primary) } };
        }
        if (next is { IsUnconfirmed: false, LastFailover: { } failover } && failover != before.LastFailover)
        {
            Keep(volume, StandbyStorage.KeptFolder(LocalStorage.FolderOf(volume)!, failover.Epoch), failover.From);
        }
        if (next is { IsUnconfirmed: false, LastFork: { } fork } && fork != before.LastFork)
        {
            Keep(volume, StandbyStorage.KeptFolder(LocalStorage.FolderOf(volume)!, fork.Kept), fork.Node);
        }
        if (next is null) volume = WithClass(volume, LocalStorage.ClassName);
        else if (next is { IsStarted: true, Change: null } && !HasClass(volume)) volume = WithClass(volume, StandbyStorage.ClassName);
        Put(StandbyStorage.With(volume, next));
    }

    /// <param name="problem">Why the node cannot hold such volumes. Null if it can.</param>
    public void Label(Node node, string? problem)
    {
        StringMap notes = node.Metadata.Annotations.Without(StandbyStorage.NodeProblem);
        ObjectMeta metadata = node.Metadata with
        {
            Labels = node.Metadata.Labels.With(StandbyStorage.NodeLabel, problem is null ? "true" : "false"),
            Annotations = problem is null ? notes : notes.With(StandbyStorage.NodeProblem, problem),
        };
        Put(node with { Metadata = metadata });
    }

    /// <summary>A class that was deleted since keeps its name.</summary>
    private bool HasClass(PersistentVolume volume)
    {
        string name = StorageClasses.Of(volume);
        if (services.Storage.Find<StorageClass>(cluster.At, "", name)?.Value is { } stored) return StandbyStorage.IsClass(stored);
        return name is not ("" or StorageClasses.LocalPath);
    }

    private PersistentVolume WithClass(PersistentVolume volume, string name)
    {
        if (cluster.ClaimOf(volume) is { } claim) Put(claim with { Spec = claim.Spec with { StorageClassName = name } });
        return volume with { Spec = volume.Spec with { StorageClassName = name } };
    }

    /// <summary>Records the files that a node keeps as a deleted volume, which can be restored until it expires.</summary>
    private void Keep(PersistentVolume volume, string folder, string node)
    {
        string uid = services.Store.Identifiers.Uid();
        var kept = new PersistentVolume
        {
            Metadata = new ObjectMeta { Name = folder, Uid = uid, Annotations = StringMap.Of((LocalStorage.UsedAnnotation, "true")) },
            Spec = volume.Spec with
            {
                StorageClassName = LocalStorage.ClassName,
                Csi = new CSIPersistentVolumeSource { Driver = LocalStorage.Provisioner, VolumeHandle = folder },
                NodeAffinity = LocalStorage.AffinityTo(node),
            },
        };
        Time now = NodeObservations.TimeOf(cluster.At);
        ConfigMap record = DeletedVolume.RecordFor(kept, now)!;
        Put(record with { Metadata = record.Metadata with { Uid = uid, CreationTimestamp = now } });
    }

    private void Put<T>(T value) where T : HiveObject
    {
        KindDefinition kind = KindOf<T>.Definition;
        string key = ObjectStorage.KeyOf(kind, value.Metadata.Namespace, value.Metadata.Name);
        Guard(key);
        _puts.Add(new PutOperation(KeySpace.Bytes(key), services.Storage.Encode(kind, value)));
    }

    private void Guard(string key) =>
        _guards.Add(ObjectStorage.Unchanged(key, cluster.At.Get(KeySpace.Bytes(key))?.ModRevision ?? Revision.Zero));
}
