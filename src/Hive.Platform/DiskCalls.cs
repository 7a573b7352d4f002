using System.Runtime.InteropServices;

namespace Hive.Platform;

/// <summary>A file, without following a link.</summary>
/// <param name="Bytes">The space that it takes on its disk.</param>
public readonly record struct FileFacts(ulong Device, ulong Inode, long Bytes, bool IsFolder, bool HasSeveralNames);

/// <summary>The size and free space of a file system. One without a fixed number of inodes has zero.</summary>
public readonly record struct DiskSpace(ulong Device, long Bytes, long FreeBytes, long AvailableBytes, long Inodes, long FreeInodes);

/// <summary>Measures files and file systems, and makes hard links.</summary>
public static partial class DiskCalls
{
    private const int BlockBytes = 512;

    /// <summary>Null if there is no such file.</summary>
    public static FileFacts? FactsOf(string path) => FactsOf(FileStatus.OfName(path));

    /// <summary>The file behind a descriptor in <c>/proc</c>. Null unless it is deleted.</summary>
    public static FileFacts? FactsOfDeleted(string descriptor) =>
        FileStatus.OfTarget(descriptor) is { Names: 0 } file ? FactsOf(file) : null;

    /// <summary>Null if there is no such path.</summary>
    public static DiskSpace? SpaceAt(string path) =>
        FactsOf(FileStatus.OfTarget(path)) is { } file && statvfs(path, out FileSystem disk) == 0
            ? new DiskSpace(file.Device, disk.Blocks * disk.BlockBytes, disk.FreeBlocks * disk.BlockBytes,
                disk.AvailableBlocks * disk.BlockBytes, disk.Inodes, disk.FreeInodes)
            : null;

    /// <summary>The space and inodes of a file or tree. Links are not followed, and other file systems below it do not count.</summary>
    public static (long Bytes, long Inodes) UseOf(string path)
    {
        if (FactsOf(path) is not { } root) return default;
        (long Bytes, long Inodes) sum = (root.Bytes, 1);
        var linked = new HashSet<ulong>();
        var folders = new Stack<string>(root.IsFolder ? [path] : []);
        while (folders.TryPop(out string? folder))
        {
            try
            {
                foreach (string entry in FileNames.In(folder).Select(name => $"{folder}/{name}"))
                {
                    if (FactsOf(entry) is not { } file || (file.IsFolder && file.Device != root.Device)) continue;
                    if (file.IsFolder) folders.Push(entry);
                    else if (file.HasSeveralNames && !linked.Add(file.Inode)) continue;
                    sum = (sum.Bytes + file.Bytes, sum.Inodes + 1);
                }
            }
            catch (IOException)
            {
                // The folder cannot be read, or was replaced during the count.
            }
        }
        return sum;
    }

    /// <summary>Gives a file a further name. False if that fails, for example because the name is on another file system.</summary>
    public static bool TryLink(string file, string name) => link(file, name) == 0;

    private static FileFacts? FactsOf(FileStatus? status) => status is { } file
        ? new FileFacts((ulong)file.DiskMajor << 32 | file.DiskMinor, file.Inode, file.Blocks * BlockBytes,
            file.Type == UnixFileType.Directory, file.Names > 1)
        : null;

    /// <summary><c>struct statvfs</c> of 64-bit systems.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 112)]
    private struct FileSystem
    {
        [FieldOffset(8)] public long BlockBytes;
        [FieldOffset(16)] public long Blocks;
        [FieldOffset(24)] public long FreeBlocks;
        [FieldOffset(32)] public long AvailableBlocks;
        [FieldOffset(40)] public long Inodes;
        [FieldOffset(48)] public long FreeInodes;
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statvfs(string path, out FileSystem disk);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int link(string file, string name);
}
