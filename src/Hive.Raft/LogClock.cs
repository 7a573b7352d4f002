namespace Hive.Raft;

/// <summary>
/// Makes the stamps of new entries. Log time continues from the last entry's stamp and advances
/// with this member's monotonic clock since it became leader. So log time never jumps, and does not
/// count the time without a leader. On a follower, the value is an estimate based on when the last
/// entry arrived.
/// </summary>
internal sealed class LogClock
{
    private ClockReading _now;
    private Stamp _anchor;
    private TimeSpan _anchoredAt;

    /// <summary>The monotonic time of the last reading.</summary>
    public TimeSpan Monotonic => _now.Monotonic;

    /// <summary>The wall time of the last reading.</summary>
    public WallTime Wall => _now.Wall;

    /// <summary>The current log time, and this member's wall time. The wall time goes back if the clock was ahead.</summary>
    public Stamp Now => new(_anchor.Log + (_now.Monotonic - _anchoredAt), _now.Wall);

    /// <summary>Takes a clock reading. If the monotonic clock went back, the last value is kept.</summary>
    public void Observe(ClockReading now) => _now = now.Monotonic < _now.Monotonic ? now with { Monotonic = _now.Monotonic } : now;

    /// <summary>Sets log time to <paramref name="last"/> at this moment.</summary>
    public void Anchor(Stamp last)
    {
        _anchor = last;
        _anchoredAt = _now.Monotonic;
    }

    /// <summary>
    /// Like <see cref="Anchor"/>, for a new leader. The wall time of its first entry tells two leaders of one
    /// term apart. Clocks that are behind the log would both repeat its last time, so this adds up to 1 ms.
    /// </summary>
    public void BeginTerm(Stamp last, ulong incarnation)
    {
        long ticks = _now.Wall.Ticks < last.Wall.Ticks ? 1 + (long)(incarnation % TimeSpan.TicksPerMillisecond) : 0;
        Anchor(last with { Wall = new WallTime(last.Wall.Ticks + ticks) });
    }

    /// <summary>Makes the stamp for one new entry. Neither clock goes back.</summary>
    public Stamp Next()
    {
        var stamp = Now with { Wall = new WallTime(Math.Max(_anchor.Wall.Ticks, _now.Wall.Ticks)) };
        _anchor = _anchor with { Wall = stamp.Wall };
        return stamp;
    }
}
