namespace Hive.Platform.Loops;

/// <summary>The times of the <see cref="LoopSupervisor"/>.</summary>
public static class LoopLimits
{
    /// <summary>The usual deadline of a step. It allows for fifteen syncs of 8 s, or for several programs that time out.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    /// <summary>Deadlines are counted in checks of this period, so that a pause of the process costs only one.</summary>
    public static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(10);

    /// <summary>The pause before a restart doubles from the first value to the second.</summary>
    public static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(1), LongestBackoff = TimeSpan.FromSeconds(30);

    /// <summary>A loop is a trouble if it fails again this long after its first failure, and has not recovered in between.</summary>
    public static readonly TimeSpan TroubleAfter = TimeSpan.FromSeconds(15);

    /// <summary>Each hang doubles the loop's deadline up to this multiple, so that a step which is only slow gets to its end.</summary>
    public const int MostDeadlines = 64;

    /// <summary>A restarted loop has recovered when it passes the step that failed, or after this many steps.</summary>
    public const int MostStepsToRecover = 3;
}
