using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>Keeps the image of one volume mounted, and at the size of its order. <see cref="ReplicaDisk"/> has the files in it.</summary>
internal sealed class BtrfsStore : IReplicaStore
{
    /// <summary>The kernel frees a deleted snapshot in the background. The next one is given up only after this time.</summary>
    private static readonly TimeSpan ReclaimTime = TimeSpan.FromSeconds(4);

    private readonly string _home;
    private readonly string _orderFile;
    private readonly TimeProvider _clock;
    private VolumeQuota? _quota;
    private long? _reclaimedAt;
    private bool _isSwept;

    public BtrfsStore(string home, ClaimFolders folders, TimeProvider clock)
    {
        _home = home;
        _clock = clock;
        _orderFile = Path.Combine(home, "order.json");
        Image = new BtrfsImage(home);
        Disk = new ReplicaDisk(Path.GetFileName(home), Image, folders);
        Order = File.Exists(_orderFile) ? StandbyJson.Read<ReplicaOrder>(SystemFile.ReadText(_orderFile)) : null;
    }

    public BtrfsImage Image { get; }

    public ReplicaDisk Disk { get; }

    public ReplicaOrder? Order { get; private set; }

    public string Folder => Disk.Folder;

    public bool HasPlainFolder => Disk.HasPlainFolder;

    public bool HasImage => Image.Exists;

    public bool IsLinked => Disk.LinkedEpoch is not null;

    public long UsedBytes => Image.UsedBytes;

    public long ChargedBytes => IsLinked ? _quota?.ChargedBytes ?? 0 : 0;

    private long ImageBytes => StandbyLimits.ImageBytes(Order!.Bytes, Disk.Kept.Names.Length);

    private string LinkedCopy => ReplicaDisk.CopyName(Disk.LinkedEpoch ?? throw new VolumeException("it has no writable copy here"));

    public void Save(ReplicaOrder order)
    {
        WholeFiles.CreateFolder(_home);
        WholeFiles.Write(_orderFile, StandbyJson.Write(order));
        Order = order;
    }

    public async Task OpenAsync(CancellationToken cancellation)
    {
        if (!Image.Exists && !Image.IsMounted) Disk.Unlink();
        if (!Image.Exists) return;
        if (!Image.IsMounted) await Image.MountAsync(cancellation);
        if (!_isSwept) await Disk.SweepAsync(withScratch: true, cancellation);
        if (!_isSwept) await Disk.Kept.RepairAsync(cancellation);
        _isSwept = true;
        await Image.GrowAsync(ImageBytes, cancellation);
    }

    public Task LimitAsync(CancellationToken cancellation)
    {
        _quota ??= new VolumeQuota(Image, LinkedCopy, FilesOf(LinkedCopy), _clock);
        return _quota.EnforceAsync(Order!.Bytes, cancellation);
    }

    public Task<ReplicaFacts> ReadAsync(bool isHeld, CancellationToken cancellation) => Disk.ReadAsync(isHeld, cancellation);

    public async Task CarryAsync(ReplicaStep step, CancellationToken cancellation)
    {
        if (step is ReplicaStep.Import) await CreateAsync(cancellation);
        bool changesCopy = step is ReplicaStep.Import or ReplicaStep.Link;
        if (changesCopy) _quota = null;
        await Disk.CarryAsync(step, cancellation);
        if (changesCopy) await LimitAsync(cancellation);
    }

    public Task DraftAsync(string name, CancellationToken cancellation) =>
        Image.SnapshotAsync(LinkedCopy, name, isWritable: false, cancellation);

    public async Task<bool> IsUnchangedSinceAsync(string draft, CancellationToken cancellation)
    {
        await Image.SyncAsync(cancellation);
        return Image.HaveSameFiles(draft, LinkedCopy);
    }

    public async Task VerifyAsync(CancellationToken cancellation)
    {
        // On a full disk, btrfs may drop the content of files and still commit a snapshot.
        await Image.SyncAsync(cancellation);
        bool hasSubvolume = await Image.HasNestedAsync(LinkedCopy, cancellation);
        if (!hasSubvolume) return;
        throw new VolumeException("a pod has made a btrfs subvolume in it, which snapshots leave out; make that a plain folder");
    }

    public string FilesOf(string draft) => Disk.FilesOf(draft);

    public Task DiscardAsync(string draft) => Image.DeleteAsync(draft, CancellationToken.None);

    public void MarkWhole(SnapshotId snapshot, long? label) => Disk.MarkWhole(snapshot, label);

    public long DrawMountId()
    {
        // A machine that resumes with its memory may repeat its random numbers, but hardly the time.
        ulong random = (ulong)(Random.Shared.NextInt64() ^ _clock.GetUtcNow().UtcTicks);
        return StandbyLimits.LeastMountId + (long)(random % (StandbyLimits.MostMountId - StandbyLimits.LeastMountId));
    }

    public Task SendAsync(SnapshotId snapshot, SnapshotId? parent, Stream target, CancellationToken cancellation) =>
        Disk.SendAsync(snapshot, parent, target, cancellation);

    public async Task ReceiveAsync(SnapshotId snapshot, long? label, Stream source, CancellationToken cancellation)
    {
        DemandRoom();
        await CreateAsync(cancellation);
        await Disk.ReceiveAsync(snapshot, label, source, DemandRoom, cancellation);
    }

    public async Task<bool> IsSoundAsync(SnapshotId snapshot, CancellationToken cancellation)
    {
        // The files of a new subvolume are not in the page cache. It is writable at first, so that no transfer takes it as its parent.
        await DiscardAsync(ReplicaDisk.CheckName);
        try
        {
            await Image.SnapshotAsync($"{snapshot}", ReplicaDisk.CheckName, isWritable: true, cancellation);
            return await Image.CanReadAsync(ReplicaDisk.CheckName, cancellation);
        }
        finally
        {
            await DiscardAsync(ReplicaDisk.CheckName);
        }
    }

    public bool IsShortOfRoom()
    {
        if (_reclaimedAt is { } at && _clock.GetElapsedTime(at) < ReclaimTime) return false;
        bool isImageShort = DiskCalls.SpaceAt(Image.Root)?.AvailableBytes < Image.Length / 3;
        return isImageShort || ClaimSnapshots.IsNearEviction(_home);
    }

    public Task ReclaimAsync(CancellationToken cancellation)
    {
        _reclaimedAt = _clock.GetTimestamp();
        return Image.ReclaimAsync(cancellation);
    }

    public async Task<bool> IsWritableAsync(CancellationToken cancellation)
    {
        if (!Image.IsMounted) return !Image.Exists;
        try
        {
            await Image.ProbeAsync(cancellation);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    public async Task RemountAsync(bool isHeld, CancellationToken cancellation)
    {
        if (Image.IsMounted && isHeld) throw new VolumeException("a write to its image has failed");
        Image.Unmount();
        _quota = null;
        _isSwept = false;
        await Image.MountAsync(cancellation);
        await Image.ProbeAsync(cancellation);
    }

    public async Task RemoveAsync()
    {
        // Kept files are deleted volumes of their own, which may outlive this one.
        foreach (string kept in Disk.Kept.Names) await Disk.Kept.CopyOutAsync(kept, CancellationToken.None);
        await LongWork.RunAsync(() =>
        {
            Disk.Unlink();
            Image.Unmount();
            FileTree.Delete(_home);
            Order = null;

            // The queens forget the volume next, so an image that returns after a power cut would stay forever.
            string parent = Path.GetDirectoryName(_home)!;
            if (Directory.Exists(parent)) HostCalls.SyncDirectory(parent);
        });
    }

    public bool KeepsInImage(string folder) => Disk.Kept.IsLinked(folder);

    public Task CopyOutAsync(string folder, CancellationToken cancellation) => Disk.Kept.CopyOutAsync(folder, cancellation);

    public Task DeleteKeptAsync(string folder) => Disk.Kept.DeleteAsync(folder);

    /// <summary>The pods of this node come before the copy of another node's volume.</summary>
    private void DemandRoom()
    {
        if (ClaimSnapshots.IsAtEviction(_home)) throw new VolumeException("its disk is nearly full");
    }

    private async Task CreateAsync(CancellationToken cancellation)
    {
        if (!Image.Exists) await Image.CreateAsync(ImageBytes, cancellation);
        await OpenAsync(cancellation);
    }
}
