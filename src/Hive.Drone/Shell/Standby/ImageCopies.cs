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
        folders.WithScratchAsync(async scratch =>
        {
            DemandRoomFor(files, room);
            WholeFiles.CreateFolder(Path.GetDirectoryName(scratch)!);
            await CopyAsync(files, scratch, cancellation);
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
