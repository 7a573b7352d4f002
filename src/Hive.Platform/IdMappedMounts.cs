using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>Creates bind mounts through which a user namespace sees each file with the ids that it has on disk.</summary>
public static unsafe partial class IdMappedMounts
{
    /// <summary>These numbers are the same on every architecture.</summary>
    private const long OpenTreeCall = 428, MoveMountCall = 429, SetAttributesCall = 442;
    private const int CurrentDirectory = -100, EmptyPath = 0x1000, Recursive = 0x8000, Clone = 1, CloseOnExec = 0x80000, EmptySource = 4;
    private const ulong IdMap = 0x100000;

    /// <summary>Returns false, with a reason, if the kernel or a file system at or below the source cannot do that.</summary>
    /// <param name="users">The file of the user namespace.</param>
    public static bool TryBind(string source, string target, string users, out string problem)
    {
        using SafeFileHandle space = File.OpenHandle(users);
        var attributes = new MountAttributes { Set = IdMap, Users = (ulong)space.DangerousGetHandle() };
        long tree = OpenTree(OpenTreeCall, CurrentDirectory, source, Clone | CloseOnExec | Recursive);
        long result = tree;
        if (result >= 0) result = SetAttributes(SetAttributesCall, tree, "", EmptyPath | Recursive, &attributes, sizeof(MountAttributes));
        if (result >= 0) result = MoveMount(MoveMountCall, tree, "", CurrentDirectory, target, EmptySource);
        problem = result >= 0 ? "" : Marshal.GetLastPInvokeErrorMessage();
        if (tree >= 0) new SafeFileHandle((nint)tree, ownsHandle: true).Dispose();
        return result >= 0;
    }

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long OpenTree(long number, long directory, string path, long flags);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long SetAttributes(long number, long tree, string path, long flags, MountAttributes* attributes, long size);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long MoveMount(long number, long tree, string path, long directory, string target, long flags);

    [StructLayout(LayoutKind.Sequential)]
    private struct MountAttributes
    {
        public ulong Set;
        public ulong Clear;
        public ulong Propagation;
        public ulong Users;
    }
}
