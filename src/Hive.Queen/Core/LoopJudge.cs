namespace Hive.Queen.Core;

/// <summary>
/// Notices a blocked loop from another thread. It counts its own looks, so a pause of the process is
/// no stall. A blocked member hears no other member and answers no call, so it needs no comparison.
/// </summary>
internal sealed class LoopJudge(QueenLimits limits)
{
    private const int LooksPerStall = 3;

    private long _turns;
    private TimeSpan _lookedAt;
    private int _unchanged;

    /// <summary>The longest time between two calls of <see cref="Look"/>.</summary>
    public TimeSpan Period { get; } = limits.Tick * limits.StallTicks / LooksPerStall;

    /// <summary>Returns the verdict on a blocked loop, or null.</summary>
    /// <param name="turns">See <see cref="QueenCore.Turns"/>.</param>
    public QueenStall? Look(long turns, int members, TimeSpan now)
    {
        // A timed wait may end slightly early.
        if (now - _lookedAt < Period * 0.9) return null;
        _unchanged = turns == _turns ? _unchanged + 1 : 0;
        (_turns, _lookedAt) = (turns, now);
        return _unchanged >= LooksPerStall ? new QueenStall(StallCause.Loop, IsOutdated: members > 1) : null;
    }
}
