namespace Hive.EndToEnd.Outages.Suite;

/// <summary>What can be wrong with a <see cref="Machine"/>.</summary>
public enum Trouble
{
    PowerOff,

    /// <summary>The machine is taken off the segment, and does not notice that.</summary>
    Unplugged,

    /// <summary>Its interface is down, so the kernel removes the routes through it.</summary>
    LinkDown,
    QueenKilled,
    DroneKilled,

    /// <summary>The drone is stopped in order, as for an upgrade.</summary>
    DroneStopped,
    EngineKilled,
    EngineFrozen,
    FirewallFlushed,
    DiskFull,
    ClockAhead,

    /// <summary>The clock shows a time before the certificates were issued.</summary>
    ClockBehind,
}

/// <summary>A stretch of time. Its ends are readings of <see cref="Now"/>.</summary>
public readonly record struct Period(TimeSpan From, TimeSpan Until)
{
    private static readonly long Origin = System.Diagnostics.Stopwatch.GetTimestamp();

    public static TimeSpan Now => System.Diagnostics.Stopwatch.GetElapsedTime(Origin);

    public static Period Since(TimeSpan from) => new(from, Now);

    public bool Overlaps(Period other) => From <= other.Until && other.From <= Until;
}

/// <summary>A trouble that a machine has had.</summary>
public sealed record Fault(Trouble Trouble, int Machine, Period During);
