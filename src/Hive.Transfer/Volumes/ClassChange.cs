using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Transfer.Volumes;

/// <summary>Changes a claim between the classes <c>local</c> and <c>standby</c>. Its pods stop while the node copies the files.</summary>
internal sealed class ClassChange(StandbyClaim claim)
{
    public async Task ToStandbyAsync()
    {
        claim.Reporter.Warn(StandbyStorage.Caveat);
        (_, PersistentVolume volume) = await claim.ReadAsync();
        if (StandbyStorage.RecordOf(volume) is null)
        {
            StandbyRecord first = await PlanAsync(volume);
            await claim.WriteAsync(now => now.Metadata.ResourceVersion == volume.Metadata.ResourceVersion
                ? first
                : throw new VolumeFailure($"the volume of {claim.Name} has changed meanwhile; repeat this command"));
        }
        await CancelFailingChangeAsync();
        StandbyRecord? after = await claim.CompleteChangeAsync(record => record is null or { Change: null, IsUnconfirmed: false });
        bool isLocalAgain = after is null;
        if (isLocalAgain) throw new VolumeFailure($"another command has given {claim.Name} the class local");
        claim.Reporter.Say($"{claim.Name} has the class standby. `hive volume list` shows when another node has its copy");
    }

    public async Task ToLocalAsync()
    {
        var change = new StandbyChange(StandbyChangeKind.ToLocal);
        if (StandbyStorage.RecordOf((await claim.ReadAsync()).Volume) is { } present && present.Change != change)
        {
            await claim.CheckPodsAsync();
            await DemandQuotaAsync(LocalStorage.ClassName);
            if (present.IsStarted) DemandRoom(await claim.DescribeAsync());
            await claim.UpdateAsync(record =>
            {
                // This is also the way back from a change to standby that cannot finish.
                bool isUnfinished = record is { IsStarted: false, Base: null, IsUnconfirmed: false };
                return (isUnfinished ? record : claim.DemandSettled(record)).Next() with { Change = change, Target = null };
            });
        }
        StandbyRecord? after = await claim.CompleteChangeAsync(record => record?.Change != change);
        if (after is not null) throw new VolumeFailure($"a failover has ended the change of {claim.Name}; repeat this command");
        claim.Reporter.Say($"{claim.Name} has the class local, with no standby and no snapshots");
    }

    /// <summary>This is the way back from a change to local that cannot finish.</summary>
    private async Task CancelFailingChangeAsync()
    {
        static bool IsBecomingLocal(StandbyRecord? record) =>
            record is { Change.Kind: StandbyChangeKind.ToLocal, IsStarted: true, IsEnded: false, IsUnconfirmed: false };

        StandbyRecord present = await claim.ReadRecordAsync();
        if (!IsBecomingLocal(present)) return;
        (ReplicaReport? report, _) = await claim.AskAsync(present.Primary);
        bool isFailing = report is { Problem: not null, HasFolder: false } && IsBecomingLocal(report.Record);
        if (isFailing) await claim.UpdateAsync(record => IsBecomingLocal(record) ? record.Next() with { Change = null } : record);
    }

    private async Task<StandbyRecord> PlanAsync(PersistentVolume volume)
    {
        string node = LocalStorage.NodeOf(volume)!;
        if (VolumeMove.Obstacle(volume) is { } move) throw new VolumeFailure(move);
        (ReplicaReport? known, string? lack) = await claim.AskAsync(node);
        if (lack is not null) throw new VolumeFailure($"{node} cannot hold a volume of the class standby, because {lack}");

        // The cluster was restored to a time before the volume had this class.
        if (known is { HasFolder: false, Record: { } remembered }) return remembered with { IsUnconfirmed = true, Accepted = null };

        await claim.CheckPodsAsync();
        await DemandQuotaAsync(StandbyStorage.ClassName);
        FolderFacts facts = await claim.DescribeAsync();
        if (!facts.Exists) throw new VolumeFailure($"{claim.Name} has no folder on {node}; start a pod with it, or load it, first");
        if (facts.Bytes > VolumeFit.SizeOf(volume.Spec.Capacity) / 10 * 9)
        {
            throw new VolumeFailure(
                $"{claim.Name} holds {VolumeRow.Size(facts.Bytes)}, and the class standby enforces its size; raise its request first");
        }
        DemandRoom(facts);

        StorageClass kind = await claim.Objects.FindAsync<StorageClass>("", StandbyStorage.ClassName) ?? StandbyStorage.BuiltIn;
        if (!StandbyStorage.IsClass(kind)) throw new VolumeFailure("the cluster has its own class with the name standby; delete it first");
        var record = StandbyRecord.New(node, StandbyStorage.MaxLossOf(kind) ?? 0, Time.From(TimeProvider.System.GetUtcNow()));
        long serial = Math.Max(record.Serial, (known?.Record?.Serial ?? 0) + 1);
        return record with { Serial = serial, Epoch = serial, Origin = serial, Change = new(StandbyChangeKind.FromLocal) };
    }

    /// <summary>The leader changes the claim without admission, so the quotas of the new class are checked here.</summary>
    private async Task DemandQuotaAsync(string className)
    {
        (PersistentVolumeClaim present, _) = await claim.ReadAsync();
        if (StorageClasses.Of(present) == className) return;
        (string Key, long Amount)[] charges =
        [
            ($"{className}.storageclass.storage.k8s.io/requests.storage", VolumeFit.SizeOf(present.Spec.Resources.Requests)),
            ($"{className}.storageclass.storage.k8s.io/persistentvolumeclaims", 1),
        ];
        foreach (ResourceQuota quota in await claim.Objects.ListAsync<ResourceQuota>(claim.Namespace))
        {
            foreach ((string key, long amount) in charges.Where(charge => quota.Spec.Hard.ContainsKey(charge.Key)))
            {
                long left = quota.Spec.Hard.GetValueOrDefault(key).Value - quota.Status.Used.GetValueOrDefault(key).Value;
                if (amount > left) throw new VolumeFailure($"{claim.Name} would exceed the quota {quota.Name}; raise its {key} first");
            }
        }
    }

    private void DemandRoom(FolderFacts facts)
    {
        if (facts.Bytes <= facts.FreeBytes) return;
        throw new VolumeFailure($"a copy of {claim.Name} needs {facts.Bytes >> 20} MiB, and its node has {facts.FreeBytes >> 20} MiB free");
    }
}
