using Hive.Platform;

namespace Hive.Images.Volumes;

/// <summary>Identifies one version of a file or folder.</summary>
/// <param name="Identity">Has the disk, because the subvolumes of btrfs repeat the numbers of inodes within one mount.</param>
/// <param name="ChangedAt">The ctime, since 1970. Unlike the mtime, no program can set it.</param>
internal readonly record struct FileStamp((uint Disk, ulong Inode) Identity, long Bytes, TimeSpan ChangedAt)
{
    public static TimeSpan Now => DateTime.UtcNow - DateTime.UnixEpoch;

    public static FileStamp Of(FileStatus status)
    {
        // Some file systems store whole seconds. The change may then have been at the end of that second.
        long fraction = status.ChangedNanoseconds == 0 ? TimeSpan.TicksPerSecond : status.ChangedNanoseconds / TimeSpan.NanosecondsPerTick;
        var changedAt = new TimeSpan((status.ChangedSeconds * TimeSpan.TicksPerSecond) + fraction);
        return new FileStamp((status.DiskMinor, status.Inode), status.Bytes, changedAt);
    }

    /// <summary>A time in the future is no change. It was written while the clock was wrong.</summary>
    public bool HasChangedSince(TimeSpan time) => ChangedAt >= time && ChangedAt <= Now + TimeSpan.FromSeconds(1);
}
