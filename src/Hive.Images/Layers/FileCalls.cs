using System.Runtime.InteropServices;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Layers;

/// <summary>A <c>timespec</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct FileTime(long Seconds, long Nanoseconds);

/// <summary>What <c>statx</c> tells about a name.</summary>
internal readonly record struct FileFacts(bool IsFolder, bool IsRegular, FileTime Modified);

/// <summary>
/// The system calls for archives. None that writes follows a link in the last part of its path. All
/// constants and layouts here are the same on x86-64 and arm64.
/// </summary>
internal static unsafe partial class FileCalls
{
    private const int CurrentDirectory = -100, NoFollow = 0x100, ReadOnlyCloseOnExec = 0x80000, CreateNewCloseOnExec = 0x800C2;
    private const int NotPermitted = 1, NoEntry = 2, NotAFolder = 20, Invalid = 22, NoData = 61, NotSupported = 95;
    private const int Pipe = 0x1000, CharacterDevice = 0x2000, BlockDevice = 0x6000, LongestLink = 4096, LongestAttribute = 64 << 10;

    /// <summary>Null if there is no such name.</summary>
    public static FileFacts? Find(string path)
    {
        if (FileStatus.OfName(path) is not { } file)
        {
            return Marshal.GetLastPInvokeError() is NoEntry or NotAFolder ? null : throw Failure("statx");
        }
        var modified = new FileTime(file.ModifiedSeconds, file.ModifiedNanoseconds);
        return new FileFacts(file.Type == UnixFileType.Directory, file.Type == UnixFileType.Regular, modified);
    }

    /// <summary>Null if the name is no link. Any other failure throws, because the name might be one.</summary>
    public static string? ReadLink(string path)
    {
        byte* target = stackalloc byte[LongestLink];
        nint length = readlink(path, target, LongestLink);
        if (length >= 0) return FileNames.Decode(new ReadOnlySpan<byte>(target, (int)length));
        return Marshal.GetLastPInvokeError() is Invalid or NoEntry or NotAFolder ? null : throw Failure("readlink");
    }

    /// <summary>Creates an empty file, and opens it for reading and writing.</summary>
    public static SafeFileHandle MakeFile(string path) => open(path, CreateNewCloseOnExec, 0b110_000_000) is >= 0 and var descriptor
        ? new(descriptor, ownsHandle: true)
        : throw Failure("create");

    public static void MakeFolder(string path) => Check(mkdir(path, 0b111_000_000), "mkdir");

    public static void MakeSymbolicLink(string path, string target) => Check(symlink(target, path), "symlink");

    public static void MakeHardLink(string path, string target) => Check(link(target, path), "link");

    public static void MakeSpecial(string path, TarItemKind kind, (uint Major, uint Minor) device)
    {
        int type = kind == TarItemKind.Pipe ? Pipe : kind == TarItemKind.BlockDevice ? BlockDevice : CharacterDevice;
        (ulong major, ulong minor) = device;
        ulong number = ((major & ~0xFFFUL) << 32) | ((major & 0xFFF) << 8) | ((minor & ~0xFFUL) << 12) | (minor & 0xFF);
        Check(mknod(path, (uint)type, number), "mknod");
    }

    public static void SetOwner(string path, uint user, uint group) => Check(lchown(path, user, group), "chown");

    /// <param name="path">Must not be a link, because this one call follows it.</param>
    public static void SetMode(string path, UnixFileMode mode) => Check(chmod(path, (uint)mode), "chmod");

    /// <summary>False if this file system or type of file cannot have the attribute.</summary>
    public static bool TrySetAttribute(string path, string name, ReadOnlySpan<byte> value) =>
        lsetxattr(path, name, value, (nuint)value.Length, 0) == 0
        || (Marshal.GetLastPInvokeError() is NotSupported or NotPermitted ? false : throw Failure($"setxattr {name}"));

    /// <summary>The extended attributes of the file that a path leads to.</summary>
    public static List<(string Name, byte[] Value)> AttributesOf(string path, string shown)
    {
        List<(string, byte[])> found = [];
        nint length = listxattr(path, [], 0);
        if (length == 0 || (length < 0 && Marshal.GetLastPInvokeError() == NotSupported)) return found;
        byte[] buffer = new byte[LongestAttribute];
        if ((length = listxattr(path, buffer, LongestAttribute)) < 0) throw Failure($"listxattr {shown}");
        foreach (string name in FileNames.Decode(buffer.AsSpan(0, (int)length)).Split('\0', StringSplitOptions.RemoveEmptyEntries))
        {
            if ((length = getxattr(path, name, buffer, LongestAttribute)) >= 0) found.Add((name, buffer[..(int)length]));
            else if (Marshal.GetLastPInvokeError() != NoData) throw Failure($"getxattr {name}");
        }
        return found;
    }

    /// <summary>Takes no lock, unlike the framework. A database that locks its files would refuse that, or fail to start.</summary>
    /// <param name="shown">The name in the message.</param>
    public static SafeFileHandle OpenToRead(string path, string shown) =>
        open(path, ReadOnlyCloseOnExec, 0) is >= 0 and var descriptor ? new(descriptor, ownsHandle: true) : throw Failure($"open {shown}");

    public static void SetTime(string path, FileTime time) => Check(utimensat(CurrentDirectory, path, [time, time], NoFollow), "utimensat");

    /// <summary>Makes everything on the folder's file system durable.</summary>
    public static void SyncFileSystem(string folder)
    {
        using SafeFileHandle opened = OpenToRead(folder, folder);
        Check(syncfs((int)opened.DangerousGetHandle()), $"flush {folder}");
    }

    private static void Check(int result, string call)
    {
        if (result != 0) throw Failure(call);
    }

    private static IOException Failure(string call) => new($"{call}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial nint readlink(string path, byte* target, nint length);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int mkdir(string path, uint mode);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int chmod(string path, uint mode);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int symlink(string target, string path);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int link(string target, string path);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int mknod(string path, uint mode, ulong device);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int lchown(string path, uint user, uint group);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int lsetxattr(string path, string name, ReadOnlySpan<byte> value, nuint length, int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial nint listxattr(string path, Span<byte> names, nuint length);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial nint getxattr(string path, string name, Span<byte> value, nuint length);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int utimensat(int directory, string path, ReadOnlySpan<FileTime> times, int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int open(string path, int flags, int mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int syncfs(int descriptor);
}
