using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>The result of deleting one name.</summary>
internal enum Removal
{
    Done,

    /// <summary>The name is a directory and a file was expected, or the reverse.</summary>
    OtherType,

    /// <summary>Something is mounted at the name.</summary>
    Mounted,
}

/// <summary>System calls with a path relative to an open directory.</summary>
internal static partial class PathCalls
{
    private const int PathOnly = 0x200000;
    private const int CloseOnExec = 0x80000;
    private const int CurrentDirectory = -100;
    private const int RemoveDirectory = 0x200;

    /// <summary>The number of openat2 on every architecture.</summary>
    private const long OpenBeneathCall = 437;
    private const ulong ResolveNoMagicLinks = 2;
    private const ulong ResolveBeneath = 8;

    private const int NotPermitted = 1;
    private const int NoEntry = 2;
    private const int Again = 11;
    private const int Busy = 16;
    private const int Exists = 17;
    private const int OtherDevice = 18;
    private const int NotADirectory = 20;
    private const int IsADirectory = 21;
    private const int Invalid = 22;
    private const int NoSuchCall = 38;

    /// <summary>
    /// A concurrent rename makes the kernel give up. The call is then repeated up to this many
    /// times.
    /// </summary>
    private const int MaxTries = 16;
    private const int LongestLink = 4096;

    public static int DirectoryOnly => Abi.Current.OpenDirectory;

    public static int NoFollow => Abi.Current.OpenNoFollow;

    [StructLayout(LayoutKind.Sequential)]
    private struct OpenHow
    {
        public ulong Flags;
        public ulong Mode;
        public ulong Resolve;
    }

    /// <summary>
    /// Opens a path without access to its content. If <paramref name="directory"/> is null, the
    /// path is relative to the current directory.
    /// </summary>
    public static SafeFileHandle Open(SafeFileHandle? directory, string path, int flags)
    {
        int descriptor = OpenAt(Number(directory), path, flags | PathOnly | CloseOnExec);
        return descriptor >= 0
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : throw Failure("open", path, Marshal.GetLastPInvokeError());
    }

    /// <summary>
    /// Lets the kernel resolve a path below a directory. Null if this kernel cannot do it, or gave
    /// up because of renames.
    /// </summary>
    public static unsafe SafeFileHandle? TryOpenBeneath(SafeFileHandle directory, string path, int flags)
    {
        var how = new OpenHow { Flags = (ulong)(uint)(flags | PathOnly | CloseOnExec), Resolve = ResolveBeneath | ResolveNoMagicLinks };
        byte[] name = FileNames.Encode(path + "\0");
        fixed (byte* start = name)
        {
            for (int attempt = 0; attempt < MaxTries; attempt++)
            {
                long descriptor = Call(OpenBeneathCall, Number(directory), start, &how, (nuint)sizeof(OpenHow));
                if (descriptor >= 0) return new SafeFileHandle((nint)descriptor, ownsHandle: true);
                int error = Marshal.GetLastPInvokeError();
                if (error is NoSuchCall or NotPermitted) return null;
                if (error != Again) throw Failure("open", path, error);
            }
        }
        return null;
    }

    /// <summary>Creates a directory with exactly this mode. Does not change an existing one.</summary>
    public static void MakeDirectory(SafeFileHandle parent, string name, UnixFileMode mode)
    {
        if (MakeDirectoryAt(Number(parent), name, (uint)mode) != 0)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error == Exists) return;
            throw Failure("mkdir", name, error);
        }
        // The process's umask may have removed permissions.
        using SafeFileHandle made = Open(parent, name, NoFollow | DirectoryOnly);
        File.SetUnixFileMode(DirectoryHandle.PathOf(made), mode);
    }

    /// <summary>The target of an opened link, or null for anything else.</summary>
    public static unsafe string? ReadLink(SafeFileHandle link)
    {
        byte* target = stackalloc byte[LongestLink];
        nint length = ReadLinkAt(Number(link), "", target, LongestLink);
        if (length >= 0) return FileNames.Decode(new ReadOnlySpan<byte>(target, (int)length));
        int error = Marshal.GetLastPInvokeError();
        return error is Invalid or NoEntry ? null : throw Failure("readlink", "", error);
    }

    /// <summary>Deletes a name. A missing name counts as deleted.</summary>
    public static Removal Remove(SafeFileHandle parent, string name, bool directory)
    {
        if (UnlinkAt(Number(parent), name, directory ? RemoveDirectory : 0) == 0) return Removal.Done;
        int error = Marshal.GetLastPInvokeError();
        return error switch
        {
            NoEntry => Removal.Done,
            IsADirectory or NotADirectory => Removal.OtherType,
            Busy => Removal.Mounted,
            _ => throw Failure("unlink", name, error),
        };
    }

    /// <summary>The number of the mount in which a file was opened.</summary>
    public static int MountOf(SafeFileHandle file)
    {
        const string field = "mnt_id:";
        string facts = string.Create(CultureInfo.InvariantCulture, $"/proc/self/fdinfo/{Number(file)}");
        string line = SystemFile.EachLine(facts).FirstOrDefault(line => line.StartsWith(field, StringComparison.Ordinal))
            ?? throw new IOException($"{facts} does not name the file's mount; Hive needs Linux 3.15 or later");
        return int.Parse(line.AsSpan(field.Length), CultureInfo.InvariantCulture);
    }

    /// <summary>False if an open file is known to have no name left, so that only its handles reach it.</summary>
    public static bool HasName(SafeFileHandle file) => FileStatus.Of(file) is not { Names: 0 };

    /// <summary>The number of an open file in its file system. Zero if it is not known.</summary>
    public static ulong InodeOf(SafeFileHandle file) => FileStatus.Of(file)?.Inode ?? 0;

    private static int Number(SafeFileHandle? directory) => directory is null ? CurrentDirectory : (int)directory.DangerousGetHandle();

    private static IOException Failure(string call, string path, int error) => error switch
    {
        OtherDevice => new PathEscapeException(path),
        NoEntry => new FileNotFoundException($"{path} does not exist"),
        _ => new IOException($"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)} (errno {error})", error),
    };

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static unsafe partial long Call(long number, long directory, byte* path, OpenHow* how, nuint size);

    [LibraryImport("libc", EntryPoint = "openat", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int OpenAt(int directory, string path, int flags);

    [LibraryImport("libc", EntryPoint = "mkdirat", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int MakeDirectoryAt(int directory, string path, uint mode);

    [LibraryImport("libc", EntryPoint = "readlinkat", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static unsafe partial nint ReadLinkAt(int directory, string path, byte* target, nint length);

    [LibraryImport("libc", EntryPoint = "unlinkat", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int UnlinkAt(int directory, string path, int flags);
}
