using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Copies and links between an image and the node's plain folders.</summary>
internal static class ImageCopies
{
    public static async Task CopyAsync(string from, string to, CancellationToken cancellation)
    {
        string[] arguments = ["--archive", "--no-target-directory", from + "/.", to];
        await BtrfsPrograms.RunAsync("cp", arguments, BtrfsPrograms.LongDeadline, cancellation);
        await LongWork.RunAsync(() => BtrfsCalls.SyncFileSystem(to));
    }

    /// <summary>Replaces the target by a plain folder with the files, wholly or not at all.</summary>
    /// <param name="room">The bytes that the copy may take.</param>
    public static Task ExportAsync(ClaimFolders folders, string files, string target, long room, CancellationToken cancellation) =>
        ReplaceAsync(folders, files, target, room, scratch => CopyAsync(files, scratch, cancellation));

    /// <summary>Like <see cref="ExportAsync"/>, for files that no other copy can repair. See <see cref="DamagedFiles"/>.</summary>
    public static Task RescueAsync(ClaimFolders folders, string files, string target, long room, CancellationToken cancellation) =>
        ReplaceAsync(folders, files, target, room, scratch => CopyReadableAsync(files, scratch, cancellation));

    private static async Task CopyReadableAsync(string from, string to, CancellationToken cancellation)
    {
        try
        {
            await CopyAsync(from, to, cancellation);
        }
        catch (VolumeException)
        {
            bool isComplete = await DamagedFiles.TryCompleteAsync(from, to, cancellation);
            if (!isComplete) throw;
            await LongWork.RunAsync(() => BtrfsCalls.SyncFileSystem(to));
        }
    }

    private static Task ReplaceAsync(ClaimFolders folders, string files, string target, long room, Func<string, Task> copyTo) =>
        folders.WithScratchAsync(async scratch =>
        {
            DemandRoomFor(files, room);
            WholeFiles.CreateFolder(Path.GetDirectoryName(scratch)!);
            await copyTo(scratch);
            await LongWork.RunAsync(() => WholeFiles.ReplaceFolder(scratch, target));
        });

    public static void Link(string path, string files)
    {
        string parent = Path.GetDirectoryName(path)!;
        WholeFiles.CreateFolder(parent);
        File.CreateSymbolicLink(path, files);
        HostCalls.SyncDirectory(parent);
    }

    public static void DemandRoomFor(string files, long room)
    {
        long bytes = DiskCalls.UseOf(files + "/.").Bytes;
        if (bytes > room) throw new VolumeException($"the disk lacks {bytes >> 20} MiB for a copy of its files");
    }
}
