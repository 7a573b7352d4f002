namespace Hive.Backups;

/// <summary>The bounds of snapshots and backups.</summary>
internal static class BackupLimits
{
    /// <summary>The snapshots of a queen take at most this part of its disk, unless the newest one alone is larger.</summary>
    public const int DiskShare = 10;

    /// <summary>A snapshot leaves <see cref="FreePercent"/> of the disk free, or this much of a large disk.</summary>
    public const long FreeBytes = 5L << 30;

    public const int FreePercent = 15;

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
