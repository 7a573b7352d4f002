using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Carries out a <see cref="NodeRestorePlan"/>. A workload that fails does not hold up the others.</summary>
internal sealed class NodeRestore(KubernetesClient client, ChosenBackup backup, LostNode node, CancellationToken cancellation)
{
    private readonly VolumeHandover _handover = new(client, backup, node.Name, cancellation);
    private readonly StrandedPods _pods = new(client, node.Name, backup.Reporter, cancellation);

    /// <param name="patience">How long the pods may take to become ready.</param>
    /// <exception cref="BackupException">A claim or an image is not restored, or a pod is not ready.</exception>
    public async Task RunAsync(NodeRestorePlan plan, TimeSpan patience)
    {
        foreach (LostVolume intact in plan.Intact) await _handover.DiscardAsync(intact);
        var images = new ImageRestore(client, backup, cancellation) { Only = plan.Images };
        await images.RunAsync();

        List<ClaimEntry> entries = [.. plan.Refused.Select(lost => ClaimEntry.Failed(lost.Claim, lost.Obstacle!))];
        foreach (RestoreGroup group in plan.Groups) entries.AddRange(await TryRestoreAsync(group, plan));
        new ClaimAccount(entries).Tell(backup.Reporter);

        int failures = entries.Count(entry => entry.IsProblem);
        if (failures > 0)
        {
            throw new BackupException($"claims that were not restored: {failures}. Remove the cause, and run this command again");
        }
        images.Finish();
        IEnumerable<ClaimName> claims = plan.Groups.SelectMany(group => group.Volumes).Concat(plan.Restored).Select(lost => lost.Name);
        await _pods.AwaitReadyAsync([.. claims.Where(claim => plan.Users.Of(claim).Any(user => user.MustRun))], patience);
    }

    private static ClaimEntry EntryOf(LostVolume lost, RestoreGroup group)
    {
        if (group.IsLoaded) return ClaimEntry.LeftOut(lost.Claim, $"an earlier command has restored it on {group.Node}");
        return lost.Copy is { } copy ? RestoredClaim.Loaded(lost.Claim, copy) : ClaimEntry.Empty(lost.Claim);
    }

    private async Task<IEnumerable<ClaimEntry>> TryRestoreAsync(RestoreGroup group, NodeRestorePlan plan)
    {
        try
        {
            if (!group.IsLoaded) await LoadAsync(group);
            await StartAsync(group, plan);
            return group.Volumes.Select(lost => EntryOf(lost, group));
        }
        catch (Exception failure) when (failure is BackupException or VolumeFailure)
        {
            string advice = await AdviceForAsync(group.Node);
            return group.Volumes.Select(lost => ClaimEntry.Failed(lost.Claim, failure.Message + advice));
        }
    }

    /// <summary>Earlier drones refuse some copies, such as those with names that are not UTF-8.</summary>
    private async Task<string> AdviceForAsync(string target)
    {
        ApiAnswer answer = await client.GetAsync(VolumeObjects.PathOf<Node>("", target), cancellation);
        bool isEarlier = answer.Ok && DroneReleases.IsBeforeVersion03(VolumeObjects.Read<Node>(answer.Body!));
        return isEarlier ? $". {target} runs an earlier release; upgrade it, or choose another node with --to" : "";
    }

    /// <summary>No volume changes its node before all copies of the workload are whole.</summary>
    private async Task LoadAsync(RestoreGroup group)
    {
        foreach (LostVolume lost in group.Volumes) await _handover.LoadAsync(lost, group.Node);
        bool mayBeBack = group.Node != node.Name && await node.AnswersAsync();
        foreach (LostVolume lost in mayBeBack ? group.Volumes : [])
        {
            if (await node.HasFolderAsync(lost)) throw new BackupException($"{node.Name} is back with its data, which stays in use");
        }
        foreach (LostVolume lost in group.Volumes) await _handover.SwitchAsync(lost, group.Node);
    }

    private async Task StartAsync(RestoreGroup group, NodeRestorePlan plan)
    {
        ClaimName[] claims = [.. group.Volumes.Select(lost => lost.Name)];
        foreach (LostVolume lost in group.Volumes) await _handover.AwaitSwitchAsync(lost);
        await _pods.ReplaceAsync(group.Volumes, await node.AnswersAsync());
        foreach (Pod pod in plan.SavedPods.Where(pod => ClaimName.AllOf(pod).Any(claims.Contains))) await _pods.CreateAgainAsync(pod);
        foreach (LostVolume lost in group.Volumes)
        {
            await _handover.FinishAsync(lost);
            backup.Reporter.Say($"{lost.Name}: restored on {group.Node}");
        }
    }
}
