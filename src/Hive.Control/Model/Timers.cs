using Hive.Objects;

namespace Hive.Control;

/// <summary>
/// Measures durations that begin at a time stamp in an object, the holder. The clock that wrote the
/// stamp may have been wrong, and the leader's clock may be wrong now. So a timer also ends when its
/// holder has been unchanged for the whole duration in log time, and a timer that destroys
/// something does not trust a wall clock that has just jumped.
/// </summary>
/// <param name="plan">Its key is reconciled again at the end of a timer that still runs. Null for no plan.</param>
public readonly struct Timers(PlanBuilder? plan, Stamp now, Tenure tenure)
{
    /// <summary>A wall clock that has run this long without a jump is taken as right.</summary>
    public const long TrustedAfterSeconds = 60;

    /// <summary>Users may write any number. This one is longer than a cluster lives, and far from an overflow.</summary>
    private const long LongestSeconds = 100L * 365 * 24 * 3600;

    private bool HasJumped => tenure.SteadySince != tenure.Since;

    /// <summary>True if a stamp of a past event is too far in the future for a difference between working clocks.</summary>
    public static bool IsFromWrongClock(Time stamp, Time now) => stamp.UnixSeconds - now.UnixSeconds > TrustedAfterSeconds;

    /// <summary>For a pause, whose early end does no harm.</summary>
    public bool HasWaited(Stored holder, Time since, long seconds) => IsOver(holder, since, seconds, 0);

    /// <summary>
    /// For a time-out. It counts the time without a leader, so a new leader believes its clock after
    /// a minute. No jump that the leader sees shortens it.
    /// </summary>
    /// <param name="holder">Null if the current plan writes the stamp.</param>
    public bool HasExpired(Stored? holder, Time since, long seconds) =>
        IsOver(holder, since, seconds, HasJumped ? seconds : TrustedAfterSeconds);

    /// <summary>For a duration on which running pods depend. No jump of the clock and no time without a leader shortens it.</summary>
    public bool HasCertainlyPassed(Stored holder, Time since, long seconds) => IsOver(holder, since, seconds, seconds);

    /// <summary>The same for a begin that no object has a stamp of.</summary>
    public bool HasCertainlyPassed(LogTime since, long seconds) =>
        seconds <= 0 || IsReached(After(since, Math.Min(seconds, LongestSeconds)));

    /// <summary>For a time that a user has chosen. A clock that has jumped past it must first be trusted.</summary>
    public bool HasCome(Time moment, Stored holder)
    {
        bool isSteady = !HasJumped || holder.UnchangedSince > tenure.SteadySince;
        return IsReached(Later(LogTimeOf(moment), After(tenure.SteadySince, isSteady ? 0 : TrustedAfterSeconds)));
    }

    private bool IsOver(Stored? holder, Time since, long seconds, long steadySeconds)
    {
        if (seconds <= 0) return true;
        seconds = Math.Min(seconds, LongestSeconds);
        LogTime end = Later(LogTimeOf(since.Deadline(seconds)), After(tenure.SteadySince, Math.Min(seconds, steadySeconds)));
        // One second more, because stamps are whole seconds. So with right clocks the stamp decides.
        if (holder is not null && After(holder.UnchangedSince, seconds + 1) is var latest && latest < end) end = latest;
        return IsReached(end);
    }

    private bool IsReached(LogTime end)
    {
        if (now.Log >= end) return true;
        plan?.LookAgain(end);
        return false;
    }

    private LogTime LogTimeOf(Time moment) => now.Log + TimeSpan.FromTicks(moment.ToWall().Ticks - now.Wall.Ticks);

    private static LogTime After(LogTime time, long seconds) => time + TimeSpan.FromSeconds(seconds);

    private static LogTime Later(LogTime left, LogTime right) => left > right ? left : right;
}
