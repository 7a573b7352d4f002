namespace Hive.Backups;

/// <summary>The bounds of snapshots and backups.</summary>
internal static class BackupLimits
{
    /// <summary>The snapshots of a queen take at most this part of its disk, unless the newest one alone is larger.</summary>
    public const int DiskShare = 10;

    /// <summary>A snapshot leaves <see cref="FreePercent"/> of the disk free, or this much of a large disk.</summary>
    public const long FreeBytes = 5L << 30;

    public const int FreePercent = 15;

    /// <summary>The check after each backup reads the next of this many parts of the repository's data.</summary>
    public const int CheckParts = 20;

    /// <summary>
    /// How often restic may fail to see the repository, in its first command and in later ones. It doubles its
    /// pauses from a second on, and would go on for 15 minutes, even with a wrong key or a missing bucket.
    /// </summary>
    public const int FirstOpenTries = 2, LaterOpenTries = 7;

    /// <summary>For the second hooks of a namespace whose time is up.</summary>
    public static readonly TimeSpan Overtime = TimeSpan.FromMinutes(1);

    /// <summary>How often a queen looks whether something is due.</summary>
    public static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);

    /// <summary>The pause after an attempt that stored nothing.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(15);

    /// <summary>For a step that moves little data, and for a stream between two of its bytes.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromMinutes(10);

    /// <summary>For a step whose work grows with the state or the repository.</summary>
    public static readonly TimeSpan LongStep = TimeSpan.FromHours(6);

    /// <summary>For a hook whose pod names no limit.</summary>
    public static readonly TimeSpan Hook = TimeSpan.FromMinutes(10);

    /// <summary>For each step of cleaning up after a backup was cancelled. A queen that stops waits for it.</summary>
    public static readonly TimeSpan CleanUp = TimeSpan.FromSeconds(5);
}
