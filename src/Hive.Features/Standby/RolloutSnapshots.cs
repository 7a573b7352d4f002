using Hive.Admission;
using Hive.Api.Http;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Standby;
using Hive.Store;

namespace Hive.Features.Standby;

/// <summary>
/// Takes a snapshot of a namespace's volumes of the class <c>standby</c> before a new pod template is
/// stored there. If a primary does not answer in time, the rollout goes on with a warning.
/// </summary>
internal sealed class RolloutSnapshots(StandbyServices services) : IWritePreparation
{
    private const int Attempts = 3;

    public async ValueTask PrepareAsync(AdmissionCall call, WriteIntent intent, CancellationToken cancellation)
    {
        if (call.Subresource.Length > 0 || WorkloadTemplates.TemplateOf(call.New) is null) return;
        string space = call.New.Metadata.Namespace;
        var cluster = new StandbyCluster(services.Storage, services.Storage.Local);
        UsedVolume[] volumes = [.. cluster.VolumesIn(space).Where(volume => volume.Record.IsSettled)];
        if (volumes.Length == 0 || !WorkloadTemplates.IsRollout(call.Old, call.New)) return;

        bool[] arePrepared = await Task.WhenAll(volumes.Select(volume => TryPrepareAsync(cluster, volume, cancellation)));
        foreach (UsedVolume missed in volumes.Where((_, at) => !arePrepared[at]))
        {
            intent.Warn($"the claim {missed.Volume.Spec.ClaimRef!.Name} got no snapshot for this rollout from {missed.Record.Primary}, "
                + "so a rollback with its data returns to an earlier one");
        }
    }

    private async Task<bool> TryPrepareAsync(StandbyCluster cluster, UsedVolume volume, CancellationToken cancellation)
    {
        if (FollowsAnotherRollout(volume.Record, TemplatesAt(cluster.At, volume))) return true;
        if (cluster.DroneOf(volume.Record.Primary) is not { } primary) return false;
        SnapshotId? snapshot = await services.Drones.TrySnapshotAsync(primary, volume.Folder, cancellation);
        if (snapshot is null) return false;

        bool isRecorded = false;
        for (int attempt = 0; attempt < Attempts && !isRecorded; attempt++)
        {
            isRecorded = await TryRecordAsync(volume, snapshot, cancellation);
        }
        return isRecorded;
    }

    /// <summary>Templates that arrive within one round of the leader are one rollout, and share its snapshot.</summary>
    private static bool FollowsAnotherRollout(StandbyRecord record, string templates) =>
        record.Prepared is { } prepared && prepared.Templates != templates;

    private string TemplatesAt(StoreSnapshot at, UsedVolume volume) =>
        new WorkloadTemplates(services.Storage, volume.Volume.Spec.ClaimRef!.Namespace).Read(at).Hash;

    private async Task<bool> TryRecordAsync(UsedVolume volume, SnapshotId snapshot, CancellationToken cancellation)
    {
        var fresh = await services.Store.FreshAsync(cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out _)) return false;
        PersistentVolume? present = services.Storage.Find<PersistentVolume>(at, "", volume.Volume.Name)?.Value;
        if (StandbyStorage.RecordOf(present) is not { IsSettled: true } record || record.Epoch != snapshot.Epoch) return false;
        string templates = TemplatesAt(at, volume);
        if (FollowsAnotherRollout(record, templates)) return true;

        var writes = new StandbyWrites(services, new StandbyCluster(services.Storage, at));
        writes.Record(present!, record, record.Next() with { Prepared = new PreparedSnapshot(snapshot, templates, at.Revision.Value) });
        var written = ObjectWriter.Committed(await services.Store.MutateAsync(writes.Command, cancellation));
        return written.TryGet(out Revision? revision, out _) && revision is not null;
    }
}
