using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Transfer.Volumes;

/// <summary>Tells whether a drained node can be switched off without a loss in its volumes of the class <c>standby</c>.</summary>
/// <param name="warn">Is told once of each risk that waiting does not end.</param>
internal sealed class StandbyDrain(KubernetesClient client, string node, Action<string> warn, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);
    private readonly HashSet<string> _warnings = [];

    /// <summary>True if the pods have let go of the volume, and the standby has their last write.</summary>
    public static bool IsDelivered(ReplicaReport? primary, ReplicaReport? standby) =>
        primary is { IsHeld: false, Current: { } last } && standby?.Snapshots.Contains(last) == true;

    /// <exception cref="VolumeFailure">A volume still needs the node after this time.</exception>
    public async Task AwaitAsync(TimeSpan timeout)
    {
        long began = TimeProvider.System.GetTimestamp();
        async Task<bool> IsOverAsync()
        {
            if (await FindUnfinishedAsync() is not [var work, ..]) return true;
            if (TimeProvider.System.GetElapsedTime(began) < timeout) return false;
            throw new VolumeFailure($"{node} is only cordoned, because {work}. Repeat this command, or switch it off to accept a loss");
        }

        await _objects.UntilAsync(IsOverAsync, TimeSpan.MaxValue, "");
    }

    /// <summary>Describes each volume that still needs the node.</summary>
    public async Task<List<string>> FindUnfinishedAsync()
    {
        List<string> unfinished = [];
        foreach (PersistentVolume volume in await ListVolumesAsync())
        {
            if (StandbyStorage.RecordOf(volume) is not { IsStarted: true } record || record.Primary != node) continue;
            if (volume is not { Status.Phase: PersistentVolumePhase.Bound, Spec.ClaimRef: { } claim }) continue;
            if (await FindWorkAsync(volume, claim, record) is { } work) unfinished.Add($"the claim {claim.Namespace}/{claim.Name} {work}");
        }
        return unfinished;
    }

    private async Task<PersistentVolume[]> ListVolumesAsync()
    {
        try
        {
            Node present = await _objects.GetAsync<Node>("", node);
            bool canSend = StandbyStorage.CanHold(present) && !VolumeObjects.IsSilent(present);
            return canSend ? await _objects.ListAsync<PersistentVolume>() : [];
        }
        catch (VolumeFailure refusal) when (refusal.Code == 403)
        {
            // The rights to cordon and to evict are enough for a drain.
            WarnOnce($"this command cannot wait for volumes of the class standby: {refusal.Message}. "
                + $"If {node} has any, their last writes may be only on its disk");
            return [];
        }
    }

    private void WarnOnce(string warning)
    {
        if (_warnings.Add(warning)) warn(warning);
    }

    private async Task<string?> FindWorkAsync(PersistentVolume volume, ObjectReference claim, StandbyRecord record)
    {
        string name = $"{claim.Namespace}/{claim.Name}";
        if (record.Standby is null)
        {
            WarnOnce($"the claim {name} has no standby ({record.Problem?.Text ?? "none is chosen yet"}), so its data stays on {node} alone");
            return null;
        }
        if (record.Change is { } change) return change.Describe();
        Pod[] users = await _objects.UsersAsync(await _objects.GetAsync<PersistentVolumeClaim>(claim.Namespace, claim.Name));

        // A drain leaves the pods of DaemonSets, which go on writing.
        if (users.Any(pod => pod.Spec.NodeName == node && pod.Metadata.DeletionTimestamp is null))
        {
            WarnOnce($"a pod on {node} still uses the claim {name}, so the standby may lack its last writes");
            return null;
        }
        bool willMove = users.Length > 0 && record.Problem is null;
        if (willMove) return "is being moved";

        bool isDelivered = IsDelivered(await TryAskAsync(volume, node), await TryAskAsync(volume, record.Standby));
        return isDelivered ? null : $"has writes that {record.Standby} has not confirmed";
    }

    private async Task<ReplicaReport?> TryAskAsync(PersistentVolume volume, string holder)
    {
        NodeFolder folder = NodeFolder.Of(client, volume) with { Node = holder };
        ApiAnswer answer = await client.GetAsync(folder.Path + "/replica", cancellation);
        return answer is { Ok: true, Body: { } body } ? FolderFacts.ReplicaOf(body) : null;
    }
}
