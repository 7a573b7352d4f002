using System.Runtime.InteropServices;

namespace Hive.Platform;

/// <summary>Tells whether a subvolume of btrfs has changed. On an idle file system, these calls write nothing.</summary>
public static partial class BtrfsCalls
{
    private const uint GetSubvolumeInfo = 0x81F8943C;
    private const int ReadOnlyCloseOnExec = 0x80000;

    /// <summary>Makes all of a file system durable, also what was written through <c>mmap</c>.</summary>
    public static void SyncFileSystem(string folder) => Call("sync", folder, syncfs);

    /// <summary>The transaction that has last changed a file of the subvolume. A snapshot inherits this number.</summary>
    /// <remarks>It misses the writes that the kernel has replayed from its log after a crash.</remarks>
    public static ulong LastChangeOf(string subvolume) => Inspect(subvolume).LastChange;

    /// <summary>The transaction that has last written the subvolume's tree. A replay raises it, and so does each snapshot.</summary>
    public static ulong GenerationOf(string subvolume) => Inspect(subvolume).Generation;

    /// <summary>The transaction that has made the subvolume or snapshot.</summary>
    public static ulong CreationOf(string subvolume) => Inspect(subvolume).Creation;

    private static SubvolumeInfo Inspect(string subvolume)
    {
        SubvolumeInfo info = default;
        Call("inspect", subvolume, opened => ioctl(opened, GetSubvolumeInfo, out info));
        return info;
    }

    private static void Call(string verb, string folder, Func<int, int> call)
    {
        int opened = open(folder, ReadOnlyCloseOnExec);

        // On Linux 6.1, a successful GetSubvolumeInfo may return 1.
        bool isDone = opened >= 0 && call(opened) >= 0;
        int error = Marshal.GetLastPInvokeError();
        if (opened >= 0) _ = close(opened);
        if (!isDone) throw new IOException($"cannot {verb} {folder}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    [StructLayout(LayoutKind.Explicit, Size = 504)]
    private struct SubvolumeInfo
    {
        [FieldOffset(280)] public ulong Generation;
        [FieldOffset(344)] public ulong LastChange;
        [FieldOffset(352)] public ulong Creation;
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc")]
    private static partial int close(int descriptor);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int syncfs(int descriptor);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(int descriptor, nuint request, out SubvolumeInfo info);
}
