namespace Hive.TestKit.Racks;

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

    /// <summary>Each write waits until the trouble ends.</summary>
    DiskStalled,

    /// <summary>Each sync of the queen and the drone takes 0.3 to 8 s. It excuses no harm.</summary>
    SyncsSlow,

    /// <summary>The queen and the drone are stopped, together with those of all other machines.</summary>
    PausedWithAll,

    /// <summary>The file system refuses writes, as after an I/O error. It stays so until the machine starts again.</summary>
    DiskReadOnly,

    /// <summary>The other machines cannot connect to it or its pods. Its own connections work.</summary>
    InboundCut,

    /// <summary>It cannot connect to the other machines. Their connections to it work.</summary>
    OutboundCut,

    /// <summary>A queen loses the port of its peers, and a drone the port of the API.</summary>
    PortCut,

    /// <summary>The process is stopped, while its kernel goes on accepting connections.</summary>
    Paused,

    /// <summary>Its systemd says that the machine is stopping.</summary>
    ShuttingDown,
    QueenStopped,
    ClockAhead,

    /// <summary>The clock shows a time before the certificates were issued.</summary>
    ClockBehind,
}

/// <summary>The services of a machine that a trouble of a disk, a port or a process hits.</summary>
[Flags]
public enum Parts
{
    Queen = 1,
    Drone = 2,
    Both = Queen | Drone,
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
public sealed record Fault(Trouble Trouble, int Machine, Period During, Parts Parts = Parts.Both);
