using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Finds out what a node has lost: all its volumes if it is gone, or else those whose folders its drone lacks.</summary>
internal sealed class LostNode(KubernetesClient client, string name, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);

    public string Name => name;

    /// <inheritdoc cref="NodeRestore.Answers"/>
    public Task<bool> AnswersAsync() => LocalOperation.AskAsync(client, facts => NodeRestore.Answers(facts, name), cancellation);

    /// <summary>The volumes with claims that lie on the node, or that a restore has taken from it.</summary>
    /// <exception cref="UsageException">The cluster knows nothing of this name.</exception>
    public async Task<LostVolume[]> ListVolumesAsync()
    {
        PersistentVolume[] volumes = [.. (await _objects.ListAsync<PersistentVolume>()).Where(LocalStorage.Owns)
            .Where(volume => LocalStorage.NodeOf(volume) == name || VolumeRecovery.FormerNodesOf(volume).Contains(name))];
        if (volumes.Length == 0 && await _objects.FindAsync<Node>("", name) is null)
        {
            throw new UsageException($"there is no node {name}, and no volume lies there; `hive volume list` shows the node of each");
        }
        ClaimFacts[] claims = ClaimFacts.Of(await _objects.ListAsync<PersistentVolumeClaim>(), volumes, await _objects.ListAsync<Pod>());
        return [.. claims.Where(facts => facts is { Volume: not null, IsScratch: false })
            .Select(facts => new LostVolume(facts.Claim, facts.Volume!))];
    }

    /// <inheritdoc cref="FolderFacts.FindForgottenStandby"/>
    public async Task<string?> FindForgottenStandbyAsync(LostVolume lost) =>
        (await new NodeFolder(client, name, lost.Folder).DescribeAsync(cancellation)).FindForgottenStandby(lost.Volume);

    /// <summary>True if the volume's folder is here. Call it only if the node answers.</summary>
    public async Task<bool> HasFolderAsync(LostVolume lost) =>
        (await new NodeFolder(client, name, lost.Folder).DescribeAsync(cancellation)).Exists;
}
