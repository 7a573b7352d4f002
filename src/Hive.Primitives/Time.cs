namespace Hive;

/// <summary>
/// Log time: a monotonic time that the leader stamps into every entry. It never jumps, and stands
/// still while there is no leader. Leases, back-off, grace periods and times-to-live use it, so no
/// lease expires because the queens were unavailable. Unit: 100 ns since the cluster was created.
/// </summary>
public readonly record struct LogTime(long Ticks) : IComparable<LogTime>
{
    public static readonly LogTime Zero;

    public int CompareTo(LogTime other) => Ticks.CompareTo(other.Ticks);
    public static LogTime operator +(LogTime time, TimeSpan span) => new(checked(time.Ticks + span.Ticks));
    public static LogTime operator -(LogTime time, TimeSpan span) => new(checked(time.Ticks - span.Ticks));
    public static TimeSpan operator -(LogTime left, LogTime right) => new(checked(left.Ticks - right.Ticks));
    public static bool operator <(LogTime left, LogTime right) => left.Ticks < right.Ticks;
    public static bool operator >(LogTime left, LogTime right) => left.Ticks > right.Ticks;
    public static bool operator <=(LogTime left, LogTime right) => left.Ticks <= right.Ticks;
    public static bool operator >=(LogTime left, LogTime right) => left.Ticks >= right.Ticks;
}

/// <summary>
/// Wall-clock time. The stamps in the log never go back, but a clock reading may. Only for cron,
/// certificates and printed times. Unit: 100 ns since 0001-01-01T00:00:00Z, like <see cref="DateTime.Ticks"/>.
/// </summary>
public readonly record struct WallTime(long Ticks) : IComparable<WallTime>
{
    public int CompareTo(WallTime other) => Ticks.CompareTo(other.Ticks);

    /// <summary>The same time as a UTC date.</summary>
    public DateTime ToDateTime() => new(Ticks, DateTimeKind.Utc);
}

/// <summary>The two clocks that the leader stamps into each entry.</summary>
public readonly record struct Stamp(LogTime Log, WallTime Wall);
