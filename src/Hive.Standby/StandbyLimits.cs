namespace Hive.Standby;

/// <summary>The times and amounts of the class <c>standby</c>.</summary>
public static class StandbyLimits
{
    /// <summary>With a transfer of at most the same time, the standby's copy is at most 10 s old.</summary>
    public const int SnapshotEverySeconds = 5;

    /// <summary>It is below <see cref="StandbyStorage.LeastMaxLossSeconds"/>, so a standby that is not late may take over.</summary>
    public const int LateAfterSeconds = 20;

    /// <summary>The leader calls a node whose volumes are all idle after this time. The call names no volume.</summary>
    public const int HeartbeatSeconds = 10;

    /// <summary>It is above <see cref="HeartbeatSeconds"/>, so the leader misses no write between two heartbeats.</summary>
    public const int IdleAfterSeconds = 15;

    /// <summary>The largest lag of an idle volume. With a heartbeat, it stays below <see cref="LateAfterSeconds"/>.</summary>
    public const int IdleLagSeconds = SnapshotEverySeconds + 1;

    /// <summary>After this time, another node gets a whole copy in place of a standby or candidate that has failed.</summary>
    public const int ReplaceAfterSeconds = 60;

    /// <summary>The same for a standby that was cordoned or shut down. It usually returns, and then needs only a difference.</summary>
    public const int MaintenanceSeconds = 600;

    /// <summary>Each node reads its copy this often, to find damaged blocks.</summary>
    public const int CheckEverySeconds = 24 * 3600;

    /// <summary>Pods wait at most this time for a silent standby, which could show that their copy went back.</summary>
    public const int WitnessSeconds = 15;

    /// <summary>A record has at most this number of branches. An older snapshot cannot be told from an ancestor.</summary>
    public const int Branches = 24;

    /// <summary>The id of a mount is at least this, so it is never the number of an epoch. JavaScript holds the largest exactly.</summary>
    public const long LeastMountId = 1L << 48, MostMountId = 1L << 53;

    /// <summary>The leader learns of a rollout afterwards. The snapshot from before it must still be among these.</summary>
    public const int RecentSnapshots = 4;

    /// <summary>A primary keeps this number of the first and of the last snapshots that its standby has not confirmed.</summary>
    public const int UnconfirmedSnapshots = 16;

    /// <summary>
    /// A primary takes at most this number of snapshots while it hears neither the leader nor its standby.
    /// It is below <see cref="UnconfirmedSnapshots"/>, so all of them still exist when they are compared.
    /// </summary>
    public const int UnheardSnapshots = 12;

    /// <summary>A fenced primary may still deliver the snapshot in transfer, and one more.</summary>
    public const int PromotableSnapshots = 3;

    public const int UndoPoints = 10;

    public const int PendingRollbackSeconds = 24 * 3600;

    public const int HourlySnapshots = 24;

    /// <summary>After a restore, the serial rises beyond the records that only former standbys have seen.</summary>
    public const long SerialGap = 1_000_000;

    /// <summary>Files that are overwritten in small pieces take up to about this many times their size.</summary>
    public const int OverwriteFactor = 2;

    public static long ExtentBytes(long volumeBytes) => OverwriteFactor * Math.Min(volumeBytes, 1L << 50);

    /// <summary>Room for the application's extents, for old snapshots, for the snapshot in transfer, and for btrfs itself.</summary>
    /// <param name="keptCopies">In time, each of them may share nothing with the present files.</param>
    public static long ImageBytes(long volumeBytes, int keptCopies) => ((2 + keptCopies) * ExtentBytes(volumeBytes)) + (512L << 20);
}
