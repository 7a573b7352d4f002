using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes.Snapshots;

/// <summary>The system calls for files that others write. The constants are the same on x86-64 and arm64.</summary>
internal static partial class ContentCalls
{
    private const uint CloneRequest = 0x40049409;
    private const uint WriteAndWait = 7;
    private const int SeekData = 3;
    private const int NoMoreData = 6;
    private const long Ext4 = 0xEF53, Xfs = 0x58465342, Btrfs = 0x9123683E;

    /// <summary>Makes a reflink. Returns false if the file system has none, or if the files lie on different ones.</summary>
    public static bool TryClone(SafeFileHandle source, SafeFileHandle target) => ioctl(target, CloneRequest, source) == 0;

    /// <summary>
    /// Makes sure that each later change of the content changes the ctime. A write sets the ctime at its
    /// start, and a mapped page sets it only when it becomes dirty. So this waits for running writes, and cleans all pages.
    /// </summary>
    /// <returns>False if that has failed.</returns>
    public static bool TrySettle(SafeFileHandle file)
    {
        // This seek takes the lock that a buffered write holds. On XFS, the following read does.
        _ = lseek(file, 0, SeekData);
        return sync_file_range(file, 0, 0, WriteAndWait) == 0;
    }

    /// <summary>True if <see cref="TrySettle"/> is known to work on the file system. It does not on tmpfs, for example.</summary>
    public static bool HasReliableStamps(string folder)
    {
        Span<long> facts = stackalloc long[16];
        return statfs(folder, facts) == 0 && facts[0] is Ext4 or Xfs or Btrfs;
    }

    /// <summary>Returns the first offset from <paramref name="from"/> on that is not known to lie in a hole.</summary>
    public static long SkipHole(SafeFileHandle file, long from)
    {
        long offset = lseek(file, from, SeekData);
        if (offset >= 0) return offset;
        return Marshal.GetLastPInvokeError() == NoMoreData ? long.MaxValue : from;
    }

    [LibraryImport("libc")]
    private static partial int ioctl(SafeFileHandle file, nuint request, SafeFileHandle source);

    [LibraryImport("libc", SetLastError = true)]
    private static partial long lseek(SafeFileHandle file, long offset, int whence);

    [LibraryImport("libc")]
    private static partial int sync_file_range(SafeFileHandle file, long offset, long bytes, uint flags);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statfs(string path, Span<long> facts);
}
