using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;

namespace Hive.Transfer.Volumes;

/// <summary>Brings deleted volumes back, or removes them before their time. Each method may throw <see cref="VolumeFailure"/>.</summary>
internal sealed class DeletedVolumes(KubernetesClient client, CancellationToken cancellation)
{
    private const int Attempts = 3;
    private readonly VolumeObjects _objects = new(client, cancellation);

    public async Task<DeletedVolume[]> ListAsync() =>
    [
        .. (await _objects.ListAsync<ConfigMap>(DeletedVolume.Namespace, $"?labelSelector={Uri.EscapeDataString(DeletedVolume.Label)}"))
            .Select(DeletedVolume.Of).OfType<DeletedVolume>(),
    ];

    /// <summary>Returns the claim, once it is bound.</summary>
    /// <param name="name">Of a deleted volume, of its claim in <paramref name="space"/>, or of a folder that is left behind.</param>
    /// <param name="isSpaceChosen">False: the new claim is in the namespace of the deleted one.</param>
    public async Task<PersistentVolumeClaim> RestoreAsync(
        string name, string space, bool isSpaceChosen, string? newName, string? node, IReporter reporter)
    {
        (DeletedVolume? deleted, PersistentVolume volume) = await FindAsync(name, space, node, reporter);
        ObjectReference? former = volume.Spec.ClaimRef;
        space = isSpaceChosen || former is null ? space : former.Namespace;
        newName ??= former?.Name ?? throw new VolumeFailure($"the claim of {name} is not known; name a new one with --as");
        if (await _objects.FindAsync<Namespace>("", space) is null)
        {
            throw new VolumeFailure($"there is no namespace {space}; create it, "
                + $"or run {ShellCommand.Cite($"hive undelete namespace/{space}")}");
        }
        if (deleted is not null) await DemandFolderAsync(volume, reporter);
        // The claim comes first, and waits for its volume. So the record is still there if this is interrupted.
        PersistentVolumeClaim claim = await _objects.FindAsync<PersistentVolumeClaim>(space, newName)
            ?? await _objects.CreateAsync(ClaimFor(volume, space, newName));
        if (claim.Spec.VolumeName != volume.Name)
        {
            throw new VolumeFailure($"there is a new claim {newName} in {space}; delete it first, or choose another name with --as");
        }
        await BringBackAsync(deleted, volume, claim);
        await _objects.UntilAsync(
            async () => (await _objects.GetAsync<PersistentVolumeClaim>(space, newName)).Status.Phase == PersistentVolumeClaimPhase.Bound,
            OperationLimits.Patience, $"the claim {newName} is not bound yet; "
                + $"{ShellCommand.Cite($"hive describe pvc {newName} -n {space}")} says why");
        await WarnOfSilentNodeAsync(volume, reporter);
        await WarnOfMissingRoomAsync(volume, claim, reporter);
        return claim;
    }

    /// <summary>A record does not prove that its folder exists, because the node's disk may have gone back.</summary>
    private async Task DemandFolderAsync(PersistentVolume volume, IReporter reporter)
    {
        // An unused volume has no folder yet, and another node may have the files of one with a standby.
        if (LocalStorage.IsNew(volume) || StandbyStorage.RecordOf(volume) is not null) return;
        var folder = NodeFolder.Of(client, volume);
        if (!await IsKnownToLackAsync(folder, reporter)) return;

        string lack = $"{folder.Node} has no folder {folder.Name}";
        if (!StandbyStorage.IsKeptFolder(folder.Name))
        {
            throw new VolumeFailure($"{lack}. If its disk is mounted, only a backup has these files. Nothing was changed");
        }
        reporter.Say($"{lack} yet. Waiting, because its drone may still be starting");
        await _objects.UntilAsync(async () => !await IsKnownToLackAsync(folder, reporter), OperationLimits.Patience,
            $"{lack}. Repeat this command if `hive why` still offers these files. Nothing was changed");
    }

    private async Task<bool> IsKnownToLackAsync(NodeFolder folder, IReporter reporter) =>
        await TryDescribeAsync(folder, reporter) is { Exists: false };

    /// <summary>Returns null if the node does not answer.</summary>
    private async Task<FolderFacts?> TryDescribeAsync(NodeFolder folder, IReporter reporter)
    {
        try
        {
            Node? node = await _objects.FindAsync<Node>("", folder.Node);
            if (node is null || NodeReadiness.IsSilent(node)) return null;
            return await folder.DescribeAsync(cancellation);
        }
        catch (VolumeFailure failure)
        {
            reporter.Warn($"cannot check that {folder.Node} has the files: {failure.Message}. See `hive volume list`");
            return null;
        }
    }

    private async Task WarnOfSilentNodeAsync(PersistentVolume volume, IReporter reporter)
    {
        if (LocalStorage.NodeOf(volume) is not { } holder) return;
        ApiAnswer answer = await client.GetAsync(VolumeObjects.PathOf<Node>("", holder), cancellation);
        if (answer.Code == 404) reporter.Warn($"the data is on {holder}, which was removed. No pod can use it until that node joins again");
        bool isSilent = answer.Ok && NodeReadiness.IsSilent(VolumeObjects.Read<Node>(answer.Body));
        if (isSilent) reporter.Warn($"the data is on {holder}, which does not answer. Pods of the claim may have to wait for that node");
    }

    /// <summary>The files stay in the image until a pod needs them. A move reads them there.</summary>
    private async Task WarnOfMissingRoomAsync(PersistentVolume volume, PersistentVolumeClaim claim, IReporter reporter)
    {
        var folder = NodeFolder.Of(client, volume);
        if (!StandbyStorage.IsKeptFolder(folder.Name)) return;
        if (await TryDescribeAsync(folder, reporter) is not { RoomForCopy: { } room } kept || kept.Bytes <= room) return;

        string move = ShellCommand.Cite($"hive volume move {claim.Name} -n {claim.Namespace} --to NODE");
        reporter.Warn($"a pod needs a copy of these {kept.Bytes >> 20} MiB, and {folder.Node} has room for {room >> 20} MiB. "
            + $"Free some room there, or run {move}");
    }

    /// <summary>Reserves the former volume of a deleted claim for the next claim of that name.</summary>
    /// <returns>Why the data cannot be had back. Null if it can, or if the claim had no volume.</returns>
    public async Task<string?> ReserveForAsync(PersistentVolumeClaim former, bool dryRun)
    {
        for (int attempt = 1; former.Spec.VolumeName.Length > 0; attempt++)
        {
            try
            {
                return await TryReserveAsync(former, dryRun);
            }
            catch (VolumeFailure failure) when (failure.Code == 403)
            {
                return "only an administrator may bind a former volume; ask one to run this command";
            }
            catch (VolumeFailure failure) when (failure.Code is 404 or 409 && attempt < Attempts)
            {
                // A controller has released or deleted the volume meanwhile.
            }
        }
        return null;
    }

    public async Task RemoveAsync(DeletedVolume deleted)
    {
        // First, so that no other command brings it back meanwhile.
        if (!deleted.IsExpired) await _objects.ReplaceAsync(deleted.Expired());
        try
        {
            if (await _objects.FindAsync<Node>("", deleted.Node) is { } node)
            {
                if (NodeReadiness.IsSilent(node)) throw new VolumeFailure($"{node.Name} is silent");
                await new NodeFolder(client, deleted.Node, deleted.Folder).RemoveAsync(cancellation);
            }
            await RemoveReplicasAsync(deleted);
        }
        catch (VolumeFailure failure)
        {
            throw new VolumeFailure($"{failure.Message}. The volume has expired now, and the queens go on trying to remove it");
        }
        await _objects.DeleteAsync(deleted.Record);
    }

    /// <summary>Removes the other images of a volume of the class <c>standby</c>. One on a silent node is left behind.</summary>
    private async Task RemoveReplicasAsync(DeletedVolume deleted)
    {
        foreach (string name in StandbyStorage.RecordOf(deleted.ReadVolume())?.Nodes.Except([deleted.Node]) ?? [])
        {
            if (await _objects.FindAsync<Node>("", name) is not { } node || NodeReadiness.IsSilent(node)) continue;
            await new NodeFolder(client, name, deleted.Folder).RemoveAsync(cancellation);
        }
    }

    private async Task<string?> TryReserveAsync(PersistentVolumeClaim former, bool dryRun)
    {
        string name = former.Spec.VolumeName;
        PersistentVolume? existing = await _objects.FindAsync<PersistentVolume>("", name);
        FormerVolume found = existing is null ? FormerVolume.Of(former, await ListAsync()) : FormerVolume.Of(former, existing);
        if (found.Volume is not { } volume) return found.Lack;
        if (existing?.Metadata.DeletionTimestamp is not null) throw new VolumeFailure($"{name} is still being deleted; try again later");
        if (dryRun) return null;
        if (existing is null) await BringBackAsync(found.Deleted, volume, former);
        else await _objects.ReplaceAsync(FormerVolume.Reserved(volume, former));
        return null;
    }

    private async Task<(DeletedVolume?, PersistentVolume)> FindAsync(string name, string space, string? node, IReporter reporter)
    {
        var found = new List<(DeletedVolume Deleted, PersistentVolume Volume)>();
        foreach (var deleted in (await ListAsync()).Where(deleted => !deleted.IsExpired && (node ?? deleted.Node) == deleted.Node))
        {
            if (deleted.ReadVolume() is not { Spec.ClaimRef: { } claim } volume) continue;
            if (deleted.Folder == name || (claim.Name == name && claim.Namespace == space)) found.Add((deleted, volume));
        }
        return found switch
        {
            [var only] => only,
            [] => (null, LeftFolders.VolumeFor(await new VolumeInventory(client, cancellation).ReadAsync(reporter.Warn), name, node)
                ?? throw new VolumeFailure($"no deleted volume of {name} in {space} is kept; `hive volume list` shows all")),
            _ => throw new VolumeFailure(
                $"{name} may mean {string.Join(" or ", found.Select(one => ArgumentsFor(one.Deleted)))}; name one of these"),
        };
    }

    /// <summary>Two nodes can keep files of one name, such as the same snapshot of a volume with a standby.</summary>
    private static ShellCommand ArgumentsFor(DeletedVolume deleted) => ShellCommand.Of($"{deleted.Folder} --node {deleted.Node}");

    private async Task BringBackAsync(DeletedVolume? deleted, PersistentVolume volume, PersistentVolumeClaim claim)
    {
        // This fails if the record has expired meanwhile. Otherwise its time begins again, so it does not expire before the next step.
        if (deleted is not null) await _objects.ReplaceAsync(deleted.Counted(0, Time.From(TimeProvider.System.GetUtcNow())));
        await _objects.CreateAsync(FormerVolume.Reserved(volume, claim));
    }

    private static PersistentVolumeClaim ClaimFor(PersistentVolume volume, string space, string name) => new()
    {
        Metadata = new ObjectMeta { Namespace = space, Name = name },
        Spec = new PersistentVolumeClaimSpec
        {
            AccessModes = volume.Spec.AccessModes,
            Resources = new VolumeResourceRequirements { Requests = volume.Spec.Capacity },
            StorageClassName = volume.Spec.StorageClassName,
            VolumeName = volume.Name,
        },
    };
}
