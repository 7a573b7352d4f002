using System.Buffers;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Backups.Restores;

/// <summary>Changes the state of a backup before a new cluster begins with it.</summary>
internal sealed class RestoredState(KeyValueStore store, ChosenBackup backup)
{
    private readonly SavedState _saved = new(store.Snapshot(), backup.Codec);
    private readonly StorageCodec _codec = backup.Codec;

    /// <summary>
    /// Forgets what was on the old machines. Nodes keep their names, labels and taints, but lose their addresses, so that the
    /// new queens never call an old drone. Local claims lose their volumes and wait for data, and their pods follow that data.
    /// </summary>
    public void LeaveMachines()
    {
        DeleteAll(HiveKeys.Sessions);
        DeleteAll(HiveKeys.Queens);
        foreach (ConfigMap record in _saved.All<ConfigMap>(DeletedVolume.Namespace))
        {
            if (record.Metadata.Labels.ContainsKey(DeletedVolume.Label)) Apply(new DeleteOperation(KeyOf(record)));
        }
        foreach (Node node in _saved.All<Node>()) Put(node with { Status = node.Status with { Addresses = [], Conditions = [] } });
        HashSet<(string, string)> unbound = [];
        foreach (PersistentVolumeClaim claim in _saved.All<PersistentVolumeClaim>())
        {
            PersistentVolume? volume = VolumeBackup.LocalVolumeOf(_saved, claim);
            if (volume is null && backup.Manifest.Find(claim.Namespace, claim.Name) is null) continue;
            if (volume is not null) Apply(new DeleteOperation(KeyOf(volume)));
            Put(RestoredClaims.Unbound(claim, RestoredClaims.OriginOf(claim, volume, backup)));
            unbound.Add((claim.Namespace, claim.Name));
        }
        foreach (Pod pod in _saved.All<Pod>().Where(pod => pod.Status.Phase is not (PodPhase.Succeeded or PodPhase.Failed)))
        {
            if (!PodClaims.Of(pod).Any(claim => unbound.Contains((pod.Metadata.Namespace, claim)))) continue;
            if (pod.Metadata.DeletionTimestamp is not null) Apply(new DeleteOperation(KeyOf(pod)));
            else
            {
                Put(pod with
                {
                    Spec = pod.Spec with { NodeName = "" },
                    Status = new PodStatus { Phase = PodPhase.Pending, QosClass = pod.Status.QosClass },
                });
            }
        }
    }

    /// <summary>The next backup comes after a whole interval, so that it deletes nothing that the restore still reads.</summary>
    /// <returns>The repository of the new cluster. Empty for none.</returns>
    public string ScheduleBackups(bool areWanted, DateTime now)
    {
        ClusterSettings settings = StoredSettings.Read(_saved.Snapshot);
        DeleteAll(BackupStatus.Prefix);
        if (!areWanted)
        {
            Apply(new PutOperation(StoredSettings.Key, settings.With(SettingTable.BackupRepository, null).ToJson()));
            return "";
        }
        var status = new BackupStatus(
            settings.TextOf(SettingTable.BackupRepository), Written: new BackupTime(now, store.LastStamp.Log.Ticks));
        if (backup.Manifest.Problems.Count == 0) status = status with { Good = backup.Manifest.Time, Id = backup.Id };
        Apply(new PutOperation(BackupStatus.Key, status.ToJson()));
        return status.Repository;
    }

    private static byte[] KeyOf<T>(T value) where T : HiveObject =>
        KeySpace.Bytes(KindOf<T>.Definition.StorageKey(value.Metadata.Namespace, value.Metadata.Name));

    private void Put<T>(T value) where T : HiveObject => Apply(new PutOperation(KeyOf(value), _codec.Write(KindOf<T>.Definition, value)));

    private void DeleteAll(string prefix) => Apply(new DeleteOperation(KeySpace.Bytes(prefix), KeySpace.End(KeySpace.Bytes(prefix))));

    private void Apply(Operation operation)
    {
        var command = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new MutateCommand(operation) { IsEssential = true }, command);
        ApplyResult result = store.Apply(store.AppliedIndex.Next, store.AppliedTerm, store.LastStamp, command.WrittenMemory);
        if (result.Error != StoreError.None) throw new BackupException($"the state of the backup cannot be changed: {result.Error}");
    }
}
