using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>Linux calls that the framework does not offer.</summary>
public static partial class HostCalls
{
    private const int ClockBoottime = 7;

    /// <summary>Time since boot, including suspension.</summary>
    public static TimeSpan SinceBoot()
    {
        if (clock_gettime(ClockBoottime, out Timespec time) != 0) throw new Win32Exception();
        return new TimeSpan(time.Seconds * TimeSpan.TicksPerSecond + time.Nanoseconds / 100);
    }

    public static void SyncData(SafeFileHandle file, string path) => Libc.SyncData(file, path);

    /// <summary>Makes creations and renames in a directory durable.</summary>
    public static void SyncDirectory(string path) => Libc.Sync(path);

    /// <summary>Sends a signal. False if there is no such process.</summary>
    public static bool Signal(int pid, int signal) => kill(pid, signal) == 0;

    /// <summary>The type of the file at a path, after following links. None if there is none.</summary>
    public static UnixFileType TypeOf(string path) => FileStatus.OfTarget(path)?.Type ?? UnixFileType.None;

    /// <summary>The group of the file at a path, after following links. Null if there is none.</summary>
    public static uint? GroupOf(string path) => FileStatus.OfTarget(path)?.Group;

    public static void ChangeGroup(string path, uint group)
    {
        if (chown(path, uint.MaxValue, group) != 0) throw new IOException($"chown failed: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Makes a named pipe that only this user can open.</summary>
    public static void MakePipe(string path)
    {
        const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        if (mkfifo(path, (uint)Private) != 0) throw new IOException($"mkfifo failed: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Sets the umask 022 for this process and its children. A secret file must state its own mode.</summary>
    public static void UseUsualUmask() => _ = umask((uint)(UnixFileMode.GroupWrite | UnixFileMode.OtherWrite));

    public static uint UserId => geteuid();

    public static bool IsRoot => UserId == 0;

    /// <summary>
    /// Gives a folder to a group with write permission. New files in the folder also belong to the
    /// group. False if this process lacks the permission.
    /// </summary>
    public static bool GiveToGroup(string folder, uint group)
    {
        if (chown(folder, uint.MaxValue, group) != 0) return false;
        const UnixFileMode GroupMayWrite =
            UnixFileMode.SetGroup | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;
        File.SetUnixFileMode(folder, File.GetUnixFileMode(folder) | GroupMayWrite);
        return true;
    }

    /// <summary>Gives a path to the user and the group with this id.</summary>
    /// <exception cref="IOException">This process lacks the permission.</exception>
    public static void GiveTo(string path, uint id)
    {
        if (chown(path, id, id) != 0) throw new IOException($"chown {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>
    /// Changes the owner or group of an open file. Null keeps the current one. Does nothing if this
    /// process lacks the permission.
    /// </summary>
    public static void ChangeOwner(SafeFileHandle file, uint? user, uint? group) =>
        _ = fchown(file, user ?? uint.MaxValue, group ?? uint.MaxValue);

    [StructLayout(LayoutKind.Sequential)]
    private struct Timespec
    {
        public long Seconds;
        public long Nanoseconds;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int clock_gettime(int clock, out Timespec time);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int kill(int pid, int signal);

    [LibraryImport("libc")]
    private static partial uint geteuid();

    [LibraryImport("libc")]
    private static partial uint umask(uint mask);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int chown(string path, uint user, uint group);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mkfifo(string path, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fchown(SafeFileHandle file, uint user, uint group);
}
