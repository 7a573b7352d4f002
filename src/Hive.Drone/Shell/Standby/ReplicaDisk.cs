using System.Globalization;
using System.Text;
using Hive.Objects;
using Hive.Platform;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>
/// The files of one volume on this node. The image has a subvolume <c>live-EPOCH</c> for each writable
/// copy, and one for each snapshot. A snapshot counts only once it has its file <c>NAME.whole</c>.
/// That file has the id of the mount in which the snapshot was taken. Earlier releases leave it empty.
/// </summary>
internal sealed class ReplicaDisk(string name, BtrfsImage image, ClaimFolders folders)
{
    /// <summary>The subvolume that a check of the blocks reads.</summary>
    public const string CheckName = Scratch + "check";

    private const string Live = "live-", Whole = ".whole", Scratch = "scratch-";

    /// <summary>The path that pods use. On the primary it is a link into the image.</summary>
    public string Folder { get; } = folders.FolderOf(name);

    public KeptSubvolumes Kept { get; } = new(name, image, folders);

    public bool HasPlainFolder => LinkedEpoch is null && Directory.Exists(Folder);

    public long? LinkedEpoch => new FileInfo(Folder).LinkTarget?.Split('/') is [.., var copy, var last] && last == name
        ? EpochOf(copy)
        : null;

    public static string CopyName(long epoch) => $"{Live}{epoch}";

    /// <summary>The next start of the drone deletes a subvolume with such a name.</summary>
    public static string NewScratchName() => $"{Scratch}{Guid.NewGuid():N}";

    public SnapshotId[] Snapshots()
    {
        string[] names = image.Names();
        IEnumerable<string> whole = names.Where(one => names.Contains(one + Whole));
        return [.. whole.Select(SnapshotId.Parse).OfType<SnapshotId>().OrderBy(snapshot => snapshot.Order)];
    }

    public async Task<ReplicaFacts> ReadAsync(bool isHeld, CancellationToken cancellation)
    {
        SnapshotId[] snapshots = Snapshots();
        WritableCopy[] Copies() => [.. image.Names().Select(EpochOf).OfType<long>().Select(epoch => Compare(epoch, snapshots))];

        // A write that is only in the page cache may not have changed its subvolume yet.
        if (Copies().Any(copy => copy.SameAs is not null)) await image.SyncAsync(cancellation);
        return new ReplicaFacts
        {
            IsHeld = isHeld,
            HasImage = image.Exists,
            HasFolder = HasPlainFolder,
            LinkedEpoch = LinkedEpoch,
            Copies = Copies(),
            KeptEpochs = FindKeptEpochs(),
            KeptInImage = Kept.Names,
            Snapshots = snapshots,
            Labels = ReadLabels(snapshots),
        };
    }

    public Task CarryAsync(ReplicaStep step, CancellationToken cancellation) => step switch
    {
        ReplicaStep.Import import => folders.ExclusivelyAsync(name, () => ImportAsync(import.Epoch, cancellation)),
        ReplicaStep.Export export => folders.ExclusivelyAsync(name, () => ExportAsync(export.Epoch, cancellation)),
        ReplicaStep.Promote promote => image.SnapshotAsync($"{promote.Snapshot}", CopyName(promote.Epoch), isWritable: true, cancellation),
        ReplicaStep.Link link => LongWork.RunAsync(() => CreateLink(Folder, link.Epoch)),
        ReplicaStep.Unlink => LongWork.RunAsync(Unlink),
        ReplicaStep.KeepCopy keep => KeepAsync(CopyName(keep.Epoch), StandbyStorage.KeptFolder(name, keep.Epoch), cancellation),
        ReplicaStep.KeepSnapshot keep => KeepAsync($"{keep.Snapshot}", StandbyStorage.KeptFolder(name, keep.Snapshot.Epoch), cancellation),
        ReplicaStep.KeepFork keep => KeepAsync($"{keep.Snapshot}", StandbyStorage.KeptFolder(name, keep.Snapshot), cancellation),
        ReplicaStep.CopyOut copy => Kept.CopyOutAsync(copy.Folder, cancellation),
        ReplicaStep.DropCopy drop => DropAsync(CopyName(drop.Epoch), cancellation),
        ReplicaStep.DropSnapshot drop => DropAsync($"{drop.Snapshot}", cancellation),
        ReplicaStep.RemoveImage => LongWork.RunAsync(image.Remove),
        _ => throw Invariant.Fail("unknown step"),
    };

    public void Unlink()
    {
        if (LinkedEpoch is null) return;
        File.Delete(Folder);
        HostCalls.SyncDirectory(Path.GetDirectoryName(Folder)!);
    }

    public Task SendAsync(SnapshotId snapshot, SnapshotId? parent, Stream target, CancellationToken cancellation)
    {
        string[] since = parent is null ? [] : ["-p", image.PathOf($"{parent}")];
        return BtrfsPrograms.SendAsync([.. since, image.PathOf($"{snapshot}")], target, cancellation);
    }

    /// <summary>The snapshot is whole and durable when this returns. After a failure, nothing of it counts.</summary>
    public async Task ReceiveAsync(SnapshotId snapshot, long? label, Stream source, Action demandRoom, CancellationToken cancellation)
    {
        await SweepAsync(withScratch: false, cancellation);
        string[] before = image.Names();

        // A check of the blocks may add a subvolume meanwhile.
        string[] Added() => [.. image.Names().Except(before).Except([CheckName])];

        try
        {
            await BtrfsPrograms.ReceiveAsync(image.Root, source, demandRoom, cancellation);
            bool isExpected = Added().SequenceEqual([$"{snapshot}"])
                && DiskCalls.FactsOf(image.PathOf($"{snapshot}")) is { IsFolder: true }
                && DiskCalls.FactsOf(FilesOf($"{snapshot}")) is { IsFolder: true };
            if (!isExpected) throw new VolumeException($"the stream is not the snapshot {snapshot} of this volume");
            await image.SyncAsync(cancellation);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            foreach (string part in Added()) await image.DeleteAsync(part, CancellationToken.None);
            throw;
        }
        MarkWhole(snapshot, label);
    }

    /// <summary>Deletes what interrupted work has left.</summary>
    /// <param name="withScratch">False if a backup may be reading a snapshot.</param>
    public async Task SweepAsync(bool withScratch, CancellationToken cancellation)
    {
        string[] names = image.Names();
        foreach (string entry in names)
        {
            bool isPartial = SnapshotId.Parse(entry) is not null && !names.Contains(entry + Whole);
            bool isLoneMark = entry.EndsWith(Whole, StringComparison.Ordinal) && !names.Contains(entry[..^Whole.Length]);
            bool isScratch = withScratch && entry.StartsWith(Scratch, StringComparison.Ordinal);
            if (isPartial || isLoneMark || isScratch) await image.DeleteAsync(entry, cancellation);
        }
    }

    private static long? EpochOf(string entry) => entry.StartsWith(Live, StringComparison.Ordinal) ? NumberOf(entry[Live.Length..]) : null;

    /// <summary>The files are in a folder with the volume's name, by which <see cref="ClaimHolders"/> knows their mounts.</summary>
    public string FilesOf(string subvolume) => Path.Combine(image.PathOf(subvolume), name);

    private WritableCopy Compare(long epoch, SnapshotId[] snapshots)
    {
        if (snapshots.LastOrDefault(snapshot => snapshot.Epoch == epoch) is not { } newest) return new(epoch, null);
        bool isSame = image.HasAllWrites($"{newest}", CopyName(epoch));
        return new WritableCopy(epoch, isSame ? newest : null);
    }

    public void MarkWhole(SnapshotId snapshot, long? label)
    {
        using var mark = new FileStream(image.PathOf($"{snapshot}{Whole}"), FileMode.CreateNew);
        mark.Write(Encoding.ASCII.GetBytes(label?.ToString(CultureInfo.InvariantCulture) ?? ""));
        mark.Flush(flushToDisk: true);
    }

    private long[] FindKeptEpochs()
    {
        string parent = Path.GetDirectoryName(Folder)!;
        string[] paths = Directory.Exists(parent) ? Directory.GetDirectories(parent, $"{name}-*") : [];
        IEnumerable<long> epochs = paths.Select(path => NumberOf(path.Split('-')[^1])).OfType<long>();
        return [.. epochs.Where(epoch => Directory.Exists(folders.FolderOf(StandbyStorage.KeptFolder(name, epoch))))];
    }

    private static long? NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    private Dictionary<string, long> ReadLabels(SnapshotId[] snapshots)
    {
        Dictionary<string, long> labels = [];
        foreach (SnapshotId snapshot in snapshots)
        {
            string text = SystemFile.ReadText(image.PathOf($"{snapshot}{Whole}"));
            if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long mount)) labels[$"{snapshot}"] = mount;
        }
        return labels;
    }

    private void CreateLink(string path, long epoch) => ImageCopies.Link(path, FilesOf(CopyName(epoch)));

    private async Task ImportAsync(long epoch, CancellationToken cancellation)
    {
        if (Mounts.Below(Folder) is [var mount, ..]) throw new VolumeException($"something is mounted at {mount}");
        await SweepAsync(withScratch: true, cancellation);
        await image.DeleteAsync(CopyName(epoch), cancellation);
        ImageCopies.DemandRoomFor(Folder, folders.FreeBytes);

        string unfinished = NewScratchName();
        await image.AddSubvolumeAsync(unfinished, cancellation);
        await ImageCopies.CopyAsync(Folder, FilesOf(unfinished), cancellation);
        WholeFiles.Rename(image.PathOf(unfinished), image.PathOf(CopyName(epoch)));
        await image.SyncAsync(cancellation);

        var linked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task replacing = folders.WithScratchAsync(link => LongWork.RunAsync(() =>
        {
            CreateLink(link, epoch);
            WholeFiles.ReplaceFolder(link, Folder);
            linked.SetResult();
        }));

        // The pods do not wait for the deletion of the former folder. If that fails, the drone's next start repeats it.
        await Task.WhenAny(linked.Task, replacing).Unwrap();
    }

    private Task ExportAsync(long epoch, CancellationToken cancellation) =>
        ImageCopies.ExportAsync(folders, FilesOf(CopyName(epoch)), Folder, folders.FreeBytes, cancellation);

    private async Task KeepAsync(string subvolume, string folder, CancellationToken cancellation)
    {
        Invariant.Check(LinkedEpoch is null || LinkedEpoch != EpochOf(subvolume));
        if (!Kept.Has(folder)) await Kept.KeepAsync(subvolume, folder, cancellation);

        // After the renaming, only the mark is left.
        await DropAsync(subvolume, cancellation);
    }

    private Task DropAsync(string subvolume, CancellationToken cancellation)
    {
        Invariant.Check(LinkedEpoch is null || LinkedEpoch != EpochOf(subvolume));
        File.Delete(image.PathOf(subvolume + Whole));
        return image.DeleteAsync(subvolume, cancellation);
    }
}
