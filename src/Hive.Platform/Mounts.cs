using System.Runtime.InteropServices;

namespace Hive.Platform;

/// <summary>Creates and removes mounts.</summary>
public static partial class Mounts
{
    private const ulong Bind = 0x1000;
    private const ulong Recursive = 0x4000;
    private const ulong Slave = 0x80000;
    private const int Detach = 2;
    private const int NoFollow = 8;

    /// <summary>
    /// Makes <paramref name="source"/> also available at <paramref name="target"/>, including
    /// everything mounted below it.
    /// </summary>
    public static void BindTo(string source, string target)
    {
        if (Mount(source, target, null, Bind | Recursive, null) != 0)
        {
            throw new IOException($"cannot mount at {target}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    /// <summary>Mounts a file system in memory. False, with a reason, if this is not allowed.</summary>
    public static bool TryMountMemory(string path, string options, out string problem)
    {
        bool mounted = Mount("tmpfs", path, "tmpfs", 0, options) == 0;
        problem = mounted ? "" : Marshal.GetLastPInvokeErrorMessage();
        return mounted;
    }

    /// <summary>Mounts a file system whose files lie in huge pages; false with a reason where that is not possible.</summary>
    public static bool TryMountHugePages(string path, string options, out string problem)
    {
        bool mounted = Mount("nodev", path, "hugetlbfs", 0, options) == 0;
        problem = mounted ? "" : Marshal.GetLastPInvokeErrorMessage();
        return mounted;
    }

    /// <summary>
    /// Unmounts everything at or below a path that is about to be deleted. The places from which
    /// the mounts were copied keep theirs. If the path itself is a link, it is not followed.
    /// </summary>
    /// <exception cref="IOException">Something is still mounted.</exception>
    public static void Clear(string path)
    {
        IReadOnlyList<string> left = MountTable.Read().PointsInAnyViewOf(path);
        while (left is [var outermost, ..])
        {
            // A copy of a shared mount is its peer, so unmounting below the copy would also unmount below the original.
            bool done = Mount("none", outermost, null, Slave | Recursive, null) == 0 && Unmount(outermost, Detach | NoFollow) == 0;
            string problem = done ? "it was mounted again" : Marshal.GetLastPInvokeErrorMessage();
            int before = left.Count;
            left = MountTable.Read().PointsInAnyViewOf(path);
            if (left.Count >= before) throw new IOException($"{outermost} is still mounted and cannot be unmounted: {problem}");
        }
    }

    /// <summary>
    /// Mount points at and below a path, as paths without links. If the path itself is a link, it is
    /// not followed.
    /// </summary>
    public static IReadOnlyList<string> Below(string path) => MountTable.Read().PointsBelow(path);

    /// <summary>True if the mount at a point shows a folder with the name of this one. Does not touch the mount, which may hang.</summary>
    public static bool Shows(string point, string folder) => Path.GetFileName(MountTable.Read().RootAt(point)) == Path.GetFileName(folder);

    /// <summary>True if a path lies on a mount with <c>noexec</c>.</summary>
    public static bool ForbidsPrograms(string path)
    {
        using var opened = PathCalls.Open(null, path, 0);
        return MountTable.Read().ForbidsPrograms(PathCalls.MountOf(opened));
    }

    /// <summary>Whether new mounts below a path reach other mount namespaces, and whether theirs arrive.</summary>
    public static (bool Sends, bool Receives) PropagationOf(string path)
    {
        using var opened = PathCalls.Open(null, path, 0);
        return MountTable.Read().PropagationOf(PathCalls.MountOf(opened));
    }

    [LibraryImport("libc", EntryPoint = "mount", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Mount(string source, string target, string? type, ulong flags, string? data);

    [LibraryImport("libc", EntryPoint = "umount2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unmount(string target, int flags);
}
