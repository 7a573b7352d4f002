using System.Buffers;
using System.Diagnostics;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Backups.Restores;

/// <summary>Changes a saved state before a new cluster begins with it.</summary>
internal sealed class RestoredState(KeyValueStore store, StorageCodec codec)
{
    /// <summary>The state with the changes so far.</summary>
    public SavedState Present => new(store.Snapshot(), codec);

    /// <summary>Carries out <see cref="RestoredObjects.ForNewerDisks"/>. Returns a line for each volume that it saves.</summary>
    public List<string> SpareDisks()
    {
        List<string> spared = [];
        foreach (StateChange change in RestoredObjects.ForNewerDisks(Objects()))
        {
            Apply(change);
            if (change.Before is ConfigMap record && DeletedVolume.Of(record) is { } deleted)
            {
                spared.Add($"The deleted volume {deleted.Folder} on {deleted.Node} no longer expires, and is LeftBehind.");
            }
            else if (change is { Before: PersistentVolume before, After: PersistentVolume after }
                && before.Spec.PersistentVolumeReclaimPolicy != after.Spec.PersistentVolumeReclaimPolicy)
            {
                spared.Add($"The claim of the volume {after.Name} was being deleted. The volume has the reclaim policy Retain now.");
            }
        }
        return spared;
    }

    /// <summary>
    /// Forgets what was on the old machines. Nodes keep their names, labels and taints, but lose their addresses, so that the
    /// new queens never call an old drone.
    /// </summary>
    public void LeaveMachines(ChosenBackup backup)
    {
        DeleteAll(HiveKeys.Sessions);
        DeleteAll(HiveKeys.Queens);
        foreach (Node node in Present.All<Node>()) Put(node with { Status = node.Status with { Addresses = [], Conditions = [] } });
        foreach (StateChange change in RestoredObjects.ForNewMachines(Objects(), backup.Manifest, backup.Id)) Apply(change);
    }

    /// <summary>The next backup comes after a whole interval, so that it deletes nothing that the restore still reads.</summary>
    /// <returns>The repository of the new cluster. Empty for none.</returns>
    public string ScheduleBackups(ChosenBackup backup, bool areWanted, DateTime now)
    {
        ClusterSettings settings = StoredSettings.Read(store.Snapshot());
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
        Apply(new PutOperation(LastCopies.Key, LastCopies.Of(backup.Id, status.Written!, backup.Manifest).ToJson()));
        return status.Repository;
    }

    /// <summary>
    /// Leaves the addresses of the Ingresses and Gateways to the original, which still runs. On one network,
    /// both clusters would answer for it, and visitors would write to the wrong one.
    /// </summary>
    /// <returns>The address. Empty if there was none.</returns>
    public string LeaveIngressAddress()
    {
        ClusterSettings settings = StoredSettings.Read(store.Snapshot());
        string address = settings.Get(SettingTable.IngressAddress);
        if (address.Length > 0) Apply(new PutOperation(StoredSettings.Key, settings.With(SettingTable.IngressAddress, null).ToJson()));

        // A drone with the name of the holder could read this Service before the controller has changed it.
        foreach (Service service in Present.All<Service>(IngressState.Namespace).Where(IngressState.IsItsService))
        {
            IngressState state = IngressState.Of(service);
            if (!state.Addresses.Any()) continue;

            // A Gateway that names the one address would take it as its own.
            IEnumerable<string> used = state.GatewayClasses.Count == 0 ? [] : state.Addresses.Select(one => one.Address);
            string[] left = [.. state.LeftAddresses.Union(used)];
            state = state with { Address = "", Holders = [], FormerHolder = "", GatewayAddresses = [], LeftAddresses = left };
            Put(service with { Metadata = service.Metadata with { Annotations = state.WriteTo(service.Metadata.Annotations) } });
        }
        return address;
    }

    public void Put(HiveObject value) => Apply(new StateChange(value, value));

    private HiveObject[] Objects() =>
    [
        .. Present.All<PersistentVolumeClaim>(), .. Present.All<PersistentVolume>(), .. Present.All<Pod>(), .. Present.All<Namespace>(),
        .. Present.All<ConfigMap>(DeletedVolume.Namespace),
    ];

    private void Apply(StateChange change)
    {
        HiveObject value = change.Before;
        if (!KindCatalog.BuiltIn.TryFindKind(value.ApiVersion, value.Kind, out KindDefinition? kind)) throw new UnreachableException();
        byte[] key = KeySpace.Bytes(kind.StorageKey(value.Namespace, value.Name));
        Apply(change.After is null ? new DeleteOperation(key) : new PutOperation(key, codec.Write(kind, change.After)));
    }

    private void DeleteAll(string prefix) => Apply(new DeleteOperation(KeySpace.Bytes(prefix), KeySpace.End(KeySpace.Bytes(prefix))));

    private void Apply(Operation operation)
    {
        var command = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new MutateCommand(operation) { IsEssential = true }, command);
        ApplyResult result = store.Apply(store.AppliedIndex.Next, store.AppliedTerm, store.LastStamp, command.WrittenMemory);
        if (result.Error != StoreError.None) throw new BackupException($"the state of the backup cannot be changed: {result.Error}");
    }
}
