namespace Hive.Queen.Core;

/// <summary>
/// Measures how late the loop wakes. A member that lacks CPU skips ticks, so the age of its work in
/// ticks does not show that.
/// </summary>
internal sealed class WakeDelay(QueenLimits limits)
{
    private readonly TimeSpan _window = limits.Tick * limits.HandOverTicks;
    private TimeSpan _lastWake;
    private TimeSpan _windowEnd;
    private (TimeSpan Longest, TimeSpan Sum) _present;
    private (TimeSpan Longest, TimeSpan Sum) _previous;

    /// <summary>The longest recent delay, in ticks.</summary>
    public long Longest => Math.Max(_present.Longest.Ticks, _previous.Longest.Ticks) / limits.Tick.Ticks;

    /// <summary>The same if delays have filled half of the last window. Otherwise zero.</summary>
    public long Lasting => _previous.Sum > _window / 2 ? Longest : 0;

    public void Woke(TimeSpan now)
    {
        TimeSpan gap = now - _lastWake;
        _lastWake = now;
        bool delaysHeartbeat = gap > limits.Tick * limits.HeartbeatTicks;
        bool wasSuspended = gap > limits.Tick * limits.ElectionTicksMost;
        if (delaysHeartbeat && !wasSuspended)
        {
            _present.Sum += gap;
            if (gap > _present.Longest) _present.Longest = gap;
        }
        if (now < _windowEnd) return;
        (_previous, _present) = (_present, default);
        _windowEnd = now + _window;
    }
}
