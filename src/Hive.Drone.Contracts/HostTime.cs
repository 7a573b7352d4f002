namespace Hive.Drone.Contracts;

/// <summary>
/// Monotonic time of this machine, including suspension (CLOCK_BOOTTIME), in units of 100 ns since
/// boot. Never compare it with another machine's time. It is meaningless after a reboot.
/// </summary>
public readonly record struct HostTime(long Ticks) : IComparable<HostTime>
{
    public static readonly HostTime Zero;

    public int CompareTo(HostTime other) => Ticks.CompareTo(other.Ticks);
    public static HostTime operator +(HostTime time, TimeSpan span) => new(checked(time.Ticks + span.Ticks));
    public static HostTime operator -(HostTime time, TimeSpan span) => new(checked(time.Ticks - span.Ticks));
    public static TimeSpan operator -(HostTime left, HostTime right) => new(checked(left.Ticks - right.Ticks));
    public static bool operator <(HostTime left, HostTime right) => left.Ticks < right.Ticks;
    public static bool operator >(HostTime left, HostTime right) => left.Ticks > right.Ticks;
    public static bool operator <=(HostTime left, HostTime right) => left.Ticks <= right.Ticks;
    public static bool operator >=(HostTime left, HostTime right) => left.Ticks >= right.Ticks;

    /// <summary>The earlier of two times. Null means "never".</summary>
    public static HostTime? Earlier(HostTime? left, HostTime? right) =>
        left is { } a && right is { } b ? (a < b ? a : b) : left ?? right;
}
