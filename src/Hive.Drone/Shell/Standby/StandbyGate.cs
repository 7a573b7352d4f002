using Hive.Drone.Desired;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>
/// Lets a container start on a volume of the class <c>standby</c> only if the queens say now that
/// this node is its primary. The pod holds the volume before the question, so no move can overlook it.
/// </summary>
internal sealed class StandbyGate(StandbyVolumes volumes, IClaimFolders folders, ClaimHolders holders, IQueenLink link, TimeProvider clock)
    : IStandbyGate
{
    /// <summary>A new primary usually needs a second or two. Waiting for it spares the pod a warning and a back-off.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(20), StartPoll = TimeSpan.FromMilliseconds(300);

    /// <summary>The leader usually admits a mount in its next round. This wait holds up the pod's other orders, so it is short.</summary>
    private static readonly TimeSpan AdmissionTimeout = TimeSpan.FromSeconds(3);

    public bool Guards(PersistentVolume volume) => StandbyStorage.Owns(volume) || volumes.Guarded.Contains(LocalStorage.FolderOf(volume));

    public bool HasImage(PersistentVolume volume) => volumes.Names.Contains(LocalStorage.FolderOf(volume));

    public async Task CopyOutAsync(PersistentVolume volume, CancellationToken cancellation)
    {
        string folder = LocalStorage.FolderOf(volume)!;
        if (volumes.FindKeeper(folder) is not { } store) return;
        try
        {
            await store.CopyOutAsync(folder, cancellation);
        }
        catch (VolumeException failure)
        {
            ObjectReference? claim = volume.Spec.ClaimRef;
            string move = ShellCommand.Cite($"hive volume move {claim?.Name} -n {claim?.Namespace} --to NODE");
            throw new VolumeException($"persistentvolumeclaim \"{claim?.Name}\": {failure.Message}. Free some room, or run {move}");
        }
    }

    public async Task AwaitStartAsync(PersistentVolume volume, string node, CancellationToken cancellation)
    {
        long began = clock.GetTimestamp();
        volumes.Find(LocalStorage.FolderOf(volume)!)?.Wake();
        while (IsAboutToStart(volume, node) && clock.GetElapsedTime(began) < StartTimeout)
        {
            await Task.Delay(StartPoll, clock, cancellation);
            volume = await ReadAsync(volume.Name, cancellation);
        }
        Demand(volume, node);
    }

    public async Task<string?> FindObstacleAsync(DesiredPod pod, CancellationToken cancellation)
    {
        if (volumes.IsEmpty) return null;
        try
        {
            foreach (string name in volumes.Guarded.SelectMany(folder => holders.ClaimsOf(pod, folders.FolderOf(folder))))
            {
                LinkAnswer<PersistentVolumeClaim> answer = await link.GetClaimAsync(pod.Namespace, name, cancellation);
                PersistentVolumeClaim claim = VolumeException.Demand(answer, $"persistentvolumeclaim \"{name}\"");
                PersistentVolume volume = await ReadAsync(claim.Spec.VolumeName, cancellation);
                Demand(await AwaitAdmissionAsync(volume, pod.Pod.Spec.NodeName, cancellation), pod.Pod.Spec.NodeName);
            }
            return null;
        }
        catch (VolumeException refusal)
        {
            return refusal.Message;
        }
    }

    private async Task<PersistentVolume> AwaitAdmissionAsync(PersistentVolume volume, string node, CancellationToken cancellation)
    {
        long began = clock.GetTimestamp();
        while (AwaitsAdmission(volume, node) && clock.GetElapsedTime(began) < AdmissionTimeout)
        {
            await Task.Delay(StartPoll, clock, cancellation);
            volume = await ReadAsync(volume.Name, cancellation);
        }
        return volume;
    }

    private bool IsAboutToStart(PersistentVolume volume, string node) =>
        StandbyStorage.RecordOf(volume) is { IsStarted: false, Problem: null } || AwaitsAdmission(volume, node);

    /// <summary>True if the record lets pods start on this node, but the leader has not admitted the present mount.</summary>
    private bool AwaitsAdmission(PersistentVolume volume, string node)
    {
        if (StandbyStorage.RecordOf(volume) is not { IsSettled: true } record || record.Primary != node) return false;
        ReplicaWorker? worker = volumes.Find(LocalStorage.FolderOf(volume)!);
        bool doesLeaderAdmit = worker?.Order is { IsRemembered: false } order ? order.AdmitsMounts : record.Branches.Count > 0;
        return doesLeaderAdmit && (worker is null || !record.Admits(worker.Replica.Mount.Id));
    }

    private async Task<PersistentVolume> ReadAsync(string name, CancellationToken cancellation) =>
        VolumeException.Demand(await link.GetPersistentVolumeAsync(name, cancellation), $"persistentvolume \"{name}\"");

    private void Demand(PersistentVolume volume, string node)
    {
        if (Judge(volume, node) is not { } obstacle) return;
        throw new VolumeException($"persistentvolumeclaim \"{volume.Spec.ClaimRef?.Name}\" {obstacle}");
    }

    private string? Judge(PersistentVolume volume, string node)
    {
        Replica? replica = volumes.Find(LocalStorage.FolderOf(volume) ?? "")?.Replica;
        if (StandbyStorage.RecordOf(volume) is not { } record)
        {
            if (!StandbyStorage.Owns(volume) && replica?.Store.HasPlainFolder == true) return null;
            ObjectReference? claim = volume.Spec.ClaimRef;
            return "has an image of the class standby, and no record of its newest copy; "
                + $"run {ShellCommand.Cite($"hive volume class {claim?.Name} standby -n {claim?.Namespace}")}";
        }
        if (record is { Setback: not null, Problem: { } setback }) return $"waits: {setback.Text}";
        if (record.ObstacleOn(node) is { } obstacle) return record.Problem is { } problem ? $"{obstacle}: {problem.Text}" : obstacle;

        // After a cancelled change to the class local, the drone may still be copying the files.
        if (replica?.Report?.Record?.Change is { Kind: StandbyChangeKind.ToLocal } change) return change.Describe();

        bool isServed = replica?.Report is { IsServing: true } report && report.Record?.Epoch == record.Epoch;
        if (!isServed || LocalStorage.NodeOf(volume) != node) return $"has no usable copy on {node} now";
        return AwaitsAdmission(volume, node) ? $"waits until the leader has compared its copy on {node} with the others" : null;
    }
}
