using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>
/// The kernel's <c>struct statx</c>. After a method has returned null, <see cref="Marshal.GetLastPInvokeError"/> has the reason.
/// </summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
internal partial struct FileStatus
{
    private const int CurrentDirectory = -100, NoFollow = 0x100, EmptyPath = 0x1000, TypeShift = 12;
    private const uint BasicFields = 0x7ff;

    [FieldOffset(16)] public uint Names;
    [FieldOffset(20)] public uint User;
    [FieldOffset(24)] public uint Group;
    [FieldOffset(28)] public ushort Mode;
    [FieldOffset(32)] public ulong Inode;
    [FieldOffset(40)] public long Bytes;
    [FieldOffset(48)] public long Blocks;
    [FieldOffset(96)] public long ChangedSeconds;
    [FieldOffset(104)] public uint ChangedNanoseconds;
    [FieldOffset(112)] public long ModifiedSeconds;
    [FieldOffset(120)] public uint ModifiedNanoseconds;

    // The device that the file stands for, and the one on which it lies.
    [FieldOffset(128)] public uint Major;
    [FieldOffset(132)] public uint Minor;
    [FieldOffset(136)] public uint DiskMajor;
    [FieldOffset(140)] public uint DiskMinor;

    public readonly UnixFileType Type => (UnixFileType)(Mode >> TypeShift);

    /// <summary>Follows links.</summary>
    public static FileStatus? OfTarget(string path) => Read(CurrentDirectory, path, 0);

    /// <summary>Does not follow a link in the last part of the path.</summary>
    public static FileStatus? OfName(string path) => Read(CurrentDirectory, path, NoFollow);

    public static FileStatus? Of(SafeFileHandle file) => Read((int)file.DangerousGetHandle(), "", EmptyPath);

    private static FileStatus? Read(int directory, string path, int flags) =>
        statx(directory, path, flags, BasicFields, out FileStatus status) == 0 ? status : null;

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial int statx(int directory, string path, int flags, uint mask, out FileStatus status);
}
