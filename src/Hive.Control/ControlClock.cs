namespace Hive.Control;

/// <summary>
/// The time of the control plane. Log time never goes back. Wall time follows the clock of this
/// member in both directions, so that a clock which was wrong leaves no trace.
/// </summary>
internal sealed class ControlClock
{
    /// <summary>A smaller difference between the progress of both clocks is drift, not a jump.</summary>
    private const long JumpTicks = TimeSpan.TicksPerSecond / 2;

    private LogTime _log;

    /// <summary>Wall time minus log time at the last reading. Null before the first one.</summary>
    private long? _offset;

    /// <summary>Takes a reading of this member's clocks, and returns the current time.</summary>
    public Stamp Read(Stamp reading, out bool jumped)
    {
        long offset = reading.Wall.Ticks - reading.Log.Ticks;
        jumped = _offset is { } known && Math.Abs(offset - known) > JumpTicks;
        _offset = offset;
        return Follow(reading);
    }

    /// <summary>Takes the stamp of an applied entry, and returns the current time. Its wall time may be from a wrong clock.</summary>
    public Stamp Follow(Stamp applied)
    {
        if (applied.Log > _log) _log = applied.Log;
        return new Stamp(_log, _offset is { } offset ? new WallTime(_log.Ticks + offset) : applied.Wall);
    }
}
