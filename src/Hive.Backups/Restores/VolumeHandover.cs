using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>
/// The steps that give a lost volume a folder on another node. Claim and volume stay the same objects, as in a move.
/// <see cref="VolumeRecovery"/> records the work, so each step can be repeated. None touches the former folder.
/// </summary>
/// <param name="from">The node that has lost the volumes.</param>
internal sealed class VolumeHandover(KubernetesClient client, ChosenBackup backup, string from, CancellationToken cancellation)
{
    /// <summary>An archive without entries is only its end mark.</summary>
    private const int EmptyArchiveBytes = 1024;

    private readonly VolumeObjects _objects = new(client, cancellation);

    /// <summary>Returns the restore from this node that an earlier command has begun, or null.</summary>
    public VolumeRecovery? BegunOf(LostVolume lost) => VolumeRecovery.Of(lost.Volume) is { } begun && begun.From == from ? begun : null;

    /// <summary>True if an earlier command has filled a folder that pods may have used since.</summary>
    public async Task<bool> IsHandedOverAsync(LostVolume lost, bool nodeAnswers)
    {
        if (BegunOf(lost) is not { } begun || !LocalStorage.Needs(lost.Volume, lost.Folder, begun.To)) return false;
        return begun.To != from || (nodeAnswers && (await FolderOf(lost, from).DescribeAsync(cancellation)).Exists);
    }

    public async Task LoadAsync(LostVolume lost, string node)
    {
        var wanted = new VolumeRecovery(from, node, lost.Part);
        NodeFolder folder = FolderOf(lost, node);
        if (BegunOf(lost) != wanted)
        {
            await DiscardAsync(lost);
            if ((await folder.DescribeAsync(cancellation)).Exists) throw new VolumeFailure($"{node} has another folder {lost.Folder}");
            await ChangeAsync(lost, null, (VolumeRecovery.Annotation, $"{wanted}"));
        }
        // A folder gets its name only when it is whole.
        else if ((await folder.DescribeAsync(cancellation)).Exists) return;

        Task FillAsync(Stream archive, CancellationToken stop) => folder.FillAsync(archive, "", null, stop);
        if (lost.Copy is { } copy) await backup.ReadAsync(copy, lost.Claim, FillAsync, cancellation);
        else await FillAsync(new MemoryStream(new byte[EmptyArchiveBytes]), cancellation);
    }

    /// <summary>Lets the binder give the volume to the node that has the copy.</summary>
    public Task SwitchAsync(LostVolume lost, string node)
    {
        string former = string.Join(',', VolumeRecovery.FormerNodesOf(lost.Volume).Except([node]).Union([from]));
        return ChangeAsync(lost, new VolumeRecovery(from, node, lost.Part),
            (VolumeMove.To, node), (VolumeMove.Verified, node), (VolumeRecovery.LeftOn, former), (LocalStorage.UsedAnnotation, "true"));
    }

    public Task AwaitSwitchAsync(LostVolume lost) => _objects.UntilAsync(
        async () => VolumeMove.TargetOf(await ReadAsync(lost)) is null,
        VolumeObjects.Patience, "the queens do not give the volume its new node; check `hive status`");

    /// <summary>A queen of an earlier release has noted the former folder for removal, which must not happen.</summary>
    public async Task FinishAsync(LostVolume lost)
    {
        bool hasGotItsData = lost.Copy is not null && RestoredClaim.BackupOf(lost.Claim) is not null;
        if (hasGotItsData) await _objects.AnnotateAsync(lost.Claim, (LocalStorage.AwaitingData, null));
        await _objects.AnnotateAsync(lost.Volume, (VolumeRecovery.Annotation, null), (VolumeMove.From, null));
    }

    /// <summary>Removes a copy that an earlier command has loaded, and that no pod has seen.</summary>
    public async Task DiscardAsync(LostVolume lost)
    {
        if (VolumeRecovery.Of(lost.Volume) is not { } begun) return;
        await ChangeAsync(lost, begun, (VolumeRecovery.Annotation, null), (VolumeMove.From, null));
        if (begun.From != from || begun.To == from) return;
        // On a node that does not answer, the copy is left behind.
        if (await RestoreSite.AskForRoomAsync(client, begun.To, cancellation) is null) return;
        await FolderOf(lost, begun.To).RemoveAsync(cancellation);
    }

    private NodeFolder FolderOf(LostVolume lost, string node) => new(client, node, lost.Folder);

    private Task<PersistentVolume> ReadAsync(LostVolume lost) => _objects.GetAsync<PersistentVolume>("", lost.Volume.Name);

    /// <summary>Annotates the volume, unless another command has taken it over.</summary>
    private async Task ChangeAsync(LostVolume lost, VolumeRecovery? expected, params (string Key, string? Value)[] notes)
    {
        while (true)
        {
            PersistentVolume now = await ReadAsync(lost);
            bool isStillThere = LocalStorage.NodeOf(now) == from && VolumeMove.TargetOf(now) is null;
            bool isSame = now.Metadata.Uid == lost.Volume.Metadata.Uid && ClaimReference.Names(now, lost.Claim);
            if (!isSame || !isStillThere || VolumeRecovery.Of(now) != expected)
            {
                throw new VolumeFailure($"another command has changed the volume {now.Name}");
            }
            if (await _objects.TryAnnotateUnchangedAsync(now, notes)) return;
        }
    }
}
