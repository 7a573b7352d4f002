using System.Collections.Concurrent;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;

namespace Hive.Transfer.Volumes;

/// <summary>Compares the folders that the drones have with the volumes that the cluster knows.</summary>
internal sealed class VolumeInventory(KubernetesClient client, CancellationToken cancellation)
{
    private const int NodesAtOnce = 8;
    private readonly VolumeObjects _objects = new(client, cancellation);

    /// <param name="warn">Gets a line for each node whose folders are unknown.</param>
    public async Task<VolumeRow[]> ReadAsync(Action<string> warn)
    {
        // In the order of a volume's life, so that one which is created or deleted meanwhile does not look left behind.
        IReadOnlyDictionary<string, FolderFacts[]> folders = await FoldersAsync(warn);
        PersistentVolume[] volumes = [.. (await _objects.ListAsync<PersistentVolume>()).Where(LocalStorage.Owns)];
        DeletedVolume[] deleted = await new DeletedVolumes(client, cancellation).ListAsync();
        Dictionary<(string, string), PersistentVolumeClaim> claims =
            (await _objects.ListAsync<PersistentVolumeClaim>()).ToDictionary(claim => (claim.Namespace, claim.Name));
        long keep = ClusterSettings.Read(HiveJson.WriteNode(VolumeObjects.Demand(await client.GetAsync(ClusterSettings.Route, cancellation))
            ["chosen"]!)).Get(SettingTable.KeepDeletedVolumes);
        FolderFacts? Find(string node, string name) =>
            folders.GetValueOrDefault(node) is { } all ? Array.Find(all, one => one.Name == name) ?? new(name, false, true, 0, null) : null;

        var rows = new List<VolumeRow>();
        foreach (PersistentVolume volume in volumes)
        {
            (string node, string name) = (LocalStorage.NodeOf(volume) ?? "", LocalStorage.FolderOf(volume)!);
            (string space, string claim) = (volume.Spec.ClaimRef?.Namespace ?? "", volume.Spec.ClaimRef?.Name ?? "");
            FolderFacts? facts = Find(node, name);
            Quantity size = volume.Spec.Capacity.GetValueOrDefault(ResourceName.Storage);
            StandbyRecord? standby = StandbyStorage.RecordOf(volume);
            string? problem = standby?.Problem is { } known ? TerminalText.Line($"{space}/{claim}: {known.Text}") : null;
            rows.Add(new(space, claim, name, node, facts?.Bytes, StateOf(volume, claims.GetValueOrDefault((space, claim)), facts))
            {
                Requested = size,
                Warning = facts?.Bytes > size.Value
                    ? $"{space}/{claim} holds {ByteSize.Text(facts.Bytes)}, and has requested {size}"
                    : problem,
                Standby = standby,
                StandbyAgeSeconds = standby is { HasCopy: true } ? facts?.Replica?.LagSeconds : null,
            });
        }
        foreach (DeletedVolume one in deleted.Where(one => !volumes.Any(volume => LocalStorage.Needs(volume, one.Folder, one.Node))))
        {
            ObjectReference? claim = one.ReadVolume()?.Spec.ClaimRef;
            FolderFacts? facts = Find(one.Node, one.Folder);
            rows.Add(new(claim?.Namespace ?? "", claim?.Name ?? "", one.Folder, one.Node, facts?.Bytes,
                one.IsExpired ? "Expired" : "Deleted")
            { Deleted = one, Expires = one.IsExpired ? null : one.Expiry(keep), Holder = facts?.Pod });
        }
        ILookup<string, string> replicas = (
            from volume in volumes.Concat(deleted.Select(one => one.ReadVolume()).OfType<PersistentVolume>())
            from node in StandbyStorage.RecordOf(volume)?.Nodes ?? []
            select (Folder: LocalStorage.FolderOf(volume), Node: node)).ToLookup(one => one.Folder, one => one.Node);
        rows.AddRange([.. folders.SelectMany(node => node.Value
            .Where(folder => !volumes.Any(volume => LocalStorage.Needs(volume, folder.Name, node.Key))
                && !deleted.Any(one => one.Folder == folder.Name && one.Node == node.Key))
            .Where(folder => !folder.IsImage || !replicas[folder.Name].Contains(node.Key))
            .Select(folder => LeftBehind(folder, node.Key, volumes)))]);
        return [.. rows.OrderBy(row => row.State == VolumeRow.LeftBehind).ThenBy(row => row.Deleted is not null)
            .ThenBy(row => $"{row.Namespace} {row.Claim} {row.Folder} {row.Node}", StringComparer.Ordinal)];
    }

    private static VolumeRow LeftBehind(FolderFacts folder, string node, PersistentVolume[] volumes)
    {
        bool WasHere(PersistentVolume volume) =>
            LocalStorage.FolderOf(volume) == folder.Name && VolumeRecovery.FormerNodesOf(volume).Contains(node);

        var row = new VolumeRow("", "", folder.Name, node, folder.Bytes, VolumeRow.LeftBehind) { Holder = folder.Pod };
        if (folder.IsImage) return row with { Standby = folder.Replica!.Record, Requested = Quantity.FromBytes(folder.SizeBytes ?? 0) };
        if (Array.Find(volumes, WasHere)?.Spec.ClaimRef is not { } claim) return row;
        string keep = ShellCommand.Cite($"hive volume restore {folder.Name} --node {node} -n {claim.Namespace} --as NAME");
        string warning = $"{node} has the files that {claim.Namespace}/{claim.Name} had before its restore; {keep} gives them a claim";
        return row with { Namespace = claim.Namespace, Claim = claim.Name, Warning = warning };
    }

    private static string StateOf(PersistentVolume volume, PersistentVolumeClaim? claim, FolderFacts? facts)
    {
        if (VolumeMove.TargetOf(volume) is not null || StandbyStorage.RecordOf(volume)?.Change is not null) return "Moving";
        if (claim is not null && LocalStorage.LackOfData(claim) is not null) return "AwaitingData";
        if (facts is { Exists: false } && !LocalStorage.IsNew(volume)) return "Missing";
        return facts?.Pod is not null ? "InUse" : volume.Status.Phase;
    }

    private async Task<IReadOnlyDictionary<string, FolderFacts[]>> FoldersAsync(Action<string> warn)
    {
        var found = new ConcurrentDictionary<string, FolderFacts[]>(StringComparer.Ordinal);
        var options = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(await _objects.ListAsync<Node>(), options, async (node, _) =>
        {
            try
            {
                if (NodeReadiness.IsSilent(node)) warn($"the folders of {node.Name} are unknown, because it is silent");
                else found[node.Name] = await NodeFolder.ListAsync(client, node.Name, cancellation);
            }
            catch (VolumeFailure failure) when (failure.Code != 403)
            {
                warn($"the folders of {node.Name} are unknown: {failure.Message}");
            }
        });
        return found;
    }
}
