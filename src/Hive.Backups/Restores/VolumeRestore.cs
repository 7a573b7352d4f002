using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Fills all claims that wait for a backup. One that fails does not hold up the others.</summary>
internal sealed class VolumeRestore(KubernetesClient client, ChosenBackup backup, CancellationToken cancellation)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    private readonly VolumeObjects _objects = new(client, cancellation);
    private readonly HashSet<string> _tried = [];
    private int _failures;

    /// <param name="space">Empty for all namespaces.</param>
    /// <param name="nodeOf">The node for a copy. Null: one that suits its pods.</param>
    /// <param name="patience">How long to wait for the next queen or node.</param>
    /// <exception cref="BackupException">A claim still waits.</exception>
    public async Task FillAsync(string space, Func<VolumeCopy, string?> nodeOf, TimeSpan patience)
    {
        string? told = null;
        for (long busy = TimeProvider.System.GetTimestamp(); ;)
        {
            int tried = _tried.Count;
            if (await FillReadyAsync(space, nodeOf) is not { } awaited) break;
            if (awaited != told) backup.Reporter.Say($"Waiting for {told = awaited}");
            if (_tried.Count > tried) busy = TimeProvider.System.GetTimestamp();
            if (TimeProvider.System.GetElapsedTime(busy) > patience)
            {
                throw new BackupException($"the time is up for {awaited}. Run this command again to go on");
            }
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
        if (_failures > 0) throw new BackupException($"claims still without data: {_failures}. Run this command again to go on");
    }

    /// <summary>Returns what the remaining claims wait for. Null if none remains.</summary>
    private async Task<string?> FillReadyAsync(string space, Func<VolumeCopy, string?> nodeOf)
    {
        PersistentVolumeClaim[] claims;
        string[] ready;
        try
        {
            claims = await _objects.ListAsync<PersistentVolumeClaim>(space);
            ready = [.. (await _objects.ListAsync<Node>()).Where(VolumeObjects.IsReady).Select(node => node.Name)];
        }
        catch (VolumeFailure)
        {
            return "the queens to answer";
        }
        SortedSet<string> absent = new(StringComparer.Ordinal);
        foreach (PersistentVolumeClaim claim in claims)
        {
            if (claim.Metadata.Annotations.Get(LocalStorage.AwaitingData) != backup.Origin) continue;
            if (backup.Manifest.Find(claim.Namespace, claim.Name) is not { } copy) continue;
            // An earlier attempt has chosen the node of a claim that has a volume.
            string? node = claim.Spec.VolumeName.Length > 0 ? null : nodeOf(copy);
            if (node is not null && !ready.Contains(node)) absent.Add(node);
            else if (_tried.Add(claim.Metadata.Uid)) await LoadAsync(copy, claim, node);
        }
        return absent.Count == 0 ? null : $"these nodes, which get volumes: {string.Join(", ", absent)}. "
            + "Let machines join under these names (`hive token create`), or choose others with --node OLD=NEW";
    }

    private async Task LoadAsync(VolumeCopy copy, PersistentVolumeClaim claim, string? node)
    {
        try
        {
            await backup.LoadAsync(client, copy, claim, node, cancellation);
        }
        catch (Exception failure) when (failure is BackupException or VolumeFailure)
        {
            _failures++;
            backup.Reporter.Complain($"{claim.Namespace}/{claim.Name}: {failure.Message}");
        }
    }
}
