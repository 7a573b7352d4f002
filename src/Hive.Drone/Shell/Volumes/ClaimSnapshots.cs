using Hive.Drone.Usage;
using Hive.Images;
using Hive.Images.Volumes.Snapshots;
using Hive.Objects.Contracts;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Takes snapshots of the folders of claims, and keeps them from filling the node's disk.</summary>
internal sealed class ClaimSnapshots(ClaimFolders folders, string dataDirectory)
{
    /// <summary>In percent of the free space at which the node evicts pods.</summary>
    private const int KeptFreePercent = 200, GiveUpPercent = 140, LastPercent = 110;

    private const int SmallestFile = 4096;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    public ContainerPauses Pauses { get; } = new();

    /// <summary>Returns the ids of the running containers that can write to a folder.</summary>
    public Func<string, IEnumerable<string>> WritersOf { get; set; } = _ => [];

    public static string FreezeRecordsIn(string dataDirectory) => Path.Combine(dataDirectory, "frozen");

    /// <summary>True if data that is only nice to have must leave the disk.</summary>
    public static bool IsNearEviction(string disk) => RoomAbove(disk, GiveUpPercent) < 0;

    /// <summary>True if a little more data would make the node evict its pods.</summary>
    public static bool IsAtEviction(string disk) => RoomAbove(disk, LastPercent) < 0;

    /// <summary>The bytes that can be written before <see cref="IsNearEviction"/> holds.</summary>
    public static long SpareBytes(string disk) => Math.Max(0, RoomAbove(disk, GiveUpPercent));

    /// <summary>Can pause the containers that write to these folders.</summary>
    public ContainerFreeze FreezeOf(string[] paths, TimeSpan limit) =>
        new(() => [.. paths.SelectMany(WritersOf).Distinct()], limit, Pauses, FreezeRecordsIn(dataDirectory));

    /// <summary>Takes a snapshot, and deletes it when <paramref name="use"/> has ended.</summary>
    public Task RunAsync(SnapshotRequest request, Func<VolumeSnapshot, Task> use, CancellationToken cancellation) =>
        folders.WithScratchAsync(async scratch =>
        {
            string disk = Path.GetDirectoryName(scratch)!;
            var area = new StagingArea(scratch, () => RoomAbove(disk, KeptFreePercent));
            Task work = TakeAndUseAsync(request, area, use, cancellation);
            while (await Task.WhenAny(work, Task.Delay(LookEvery, CancellationToken.None)) != work)
            {
                // The pods go on writing, and they come first.
                if (RoomAbove(disk, GiveUpPercent) < 0) area.GiveUp();
            }
            await work;
        });

    /// <summary>Fills an empty folder with a copy of another. Returns why that is not of one moment, or null.</summary>
    public async Task<string?> CloneAsync(string original, string target, TimeSpan pauseLimit, CancellationToken cancellation)
    {
        string folder = folders.FolderOf(original);
        if (!Directory.Exists(folder)) throw new VolumeException($"{folder}, of which this volume is a copy, is missing");
        string? change = null;
        async Task CopyAsync(VolumeSnapshot snapshot) => change = await LongWork.RunAsync(() =>
        {
            using (var former = DirectoryHandle.Open(target)) former.Empty();
            return snapshot.CopyTo(folder, target, cancellation);
        });

        var request = new SnapshotRequest([original], pauseLimit, StagesEverything: false);
        await RunAsync(request, CopyAsync, cancellation);
        if (change is not null && pauseLimit > TimeSpan.Zero)
        {
            await RunAsync(request with { StagesEverything = true }, CopyAsync, cancellation);
        }
        return change;
    }

    private static long RoomAbove(string disk, int percent)
    {
        if (DiskCalls.SpaceAt(disk) is not { } space) return 0;
        long bytes = space.AvailableBytes - Math.Max(PressureRules.LeastDisk(space.Bytes) * percent / 100, ImageLimits.ReservedBytes);
        long inodes = space.FreeInodes - (PressureRules.LeastInodes(space.Inodes) * percent / 100);
        bool isShortOfInodes = space.Inodes > 0 && inodes < StagingArea.FilesOfGrant;
        return isShortOfInodes ? Math.Min(bytes, inodes * SmallestFile) : bytes;
    }

    private async Task TakeAndUseAsync(
        SnapshotRequest request, StagingArea area, Func<VolumeSnapshot, Task> use, CancellationToken cancellation)
    {
        string[] paths = [.. request.Folders.Select(folders.FolderOf).Where(Directory.Exists)];
        if (folders.Standby is { } standby)
        {
            Task ReadAsync(Dictionary<string, string> copies) => use(VolumeSnapshot.OfReadOnlyCopies(copies, area));
            bool isRead = await standby.TryLendAsync(paths, mayPause: request.PauseLimit > TimeSpan.Zero, ReadAsync, cancellation);
            if (isRead) return;
        }

        StagingScope scope = StagingScope.Likely;
        if (request.PauseLimit == TimeSpan.Zero || !paths.SelectMany(WritersOf).Any()) scope = StagingScope.Nothing;
        if (request.StagesEverything) scope = StagingScope.Everything;

        ContainerFreeze freeze = FreezeOf(paths, request.PauseLimit);
        await use(await LongWork.RunAsync(() => VolumeSnapshot.Take(paths, area, scope, freeze, cancellation)));
    }
}
