using System.Runtime.InteropServices;
using Hive.Primitives;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>C library calls without an exact equivalent in the framework.</summary>
internal static partial class Libc
{
    /// <summary>ENOSPC.</summary>
    public const int NoSpaceOnDevice = 28;
    private const int QuotaExceeded = 122;
    private const int Interrupted = 4;
    private const int NotSupported = 95;
    /// <summary>EINVAL.</summary>
    public const int InvalidArgument = 22;
    private const int OpenReadAndWrite = 2;
    private const int OpenDataSync = 0x1000;
    private const int OpenCloseOnExec = 0x80000;

    [StructLayout(LayoutKind.Sequential)]
    internal unsafe struct Vector
    {
        public byte* Base;
        public nuint Length;
    }

    [LibraryImport("libc", EntryPoint = "pwritev", SetLastError = true)]
    private static unsafe partial nint WriteVector(SafeFileHandle file, Vector* vectors, int count, long offset);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int DataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FullSync(int file);

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    private static partial int Allocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    private static partial int Close(int file);

    /// <summary>
    /// Writes all bytes at an offset. Uses one pwritev call, unless the kernel accepts only a part.
    /// </summary>
    public static unsafe DiskStatus Write(SafeFileHandle file, long offset, ReadOnlySpan<byte> bytes, string path)
    {
        fixed (byte* start = bytes)
        {
            int done = 0;
            while (done < bytes.Length)
            {
                var vector = new Vector { Base = start + done, Length = (nuint)(bytes.Length - done) };
                nint written = WriteVector(file, &vector, 1, offset + done);
                if (written > 0)
                {
                    done += (int)written;
                    continue;
                }
                int error = Marshal.GetLastPInvokeError();
                if (error == Interrupted) continue;
                if (error is NoSpaceOnDevice or QuotaExceeded) return DiskStatus.NoSpace;
                throw Failure("pwritev", path, error);
            }
        }
        return DiskStatus.Ok;
    }

    /// <summary>Opens a file for durable writes without the page cache. Null if this failed.</summary>
    /// <param name="isSupported">False if the file system does not support such writes at all.</param>
    public static SafeFileHandle? OpenDirect(string path, out bool isSupported)
    {
        int file = Open(path, OpenReadAndWrite | Abi.Current.OpenUncached | OpenDataSync | OpenCloseOnExec);
        isSupported = file >= 0 || Marshal.GetLastPInvokeError() != InvalidArgument;
        return file < 0 ? null : new SafeFileHandle(file, ownsHandle: true);
    }

    public static void SyncData(SafeFileHandle file, string path)
    {
        while (DataSync(file) != 0)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error != Interrupted) throw Failure("fdatasync", path, error);
        }
    }

    /// <summary>
    /// Allocates disk space for a file. If the file system cannot do this, at least sets the
    /// length.
    /// </summary>
    public static DiskStatus Allocate(SafeFileHandle file, long bytes, string path)
    {
        while (Allocate(file, 0, 0, bytes) != 0)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error == Interrupted) continue;
            if (error is NoSpaceOnDevice or QuotaExceeded) return DiskStatus.NoSpace;
            if (error != NotSupported) throw Failure("fallocate", path, error);
            RandomAccess.SetLength(file, bytes);
            return DiskStatus.Ok;
        }
        return DiskStatus.Ok;
    }

    /// <summary>Syncs a file, or the names in a folder.</summary>
    public static void Sync(string path)
    {
        int opened = Open(path, OpenCloseOnExec);
        if (opened < 0) throw Failure("open", path, Marshal.GetLastPInvokeError());
        try
        {
            if (FullSync(opened) != 0) throw Failure("fsync", path, Marshal.GetLastPInvokeError());
        }
        finally
        {
            _ = Close(opened);
        }
    }

    private static IOException Failure(string call, string path, int error) =>
        new($"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)} (errno {error})", error);
}
