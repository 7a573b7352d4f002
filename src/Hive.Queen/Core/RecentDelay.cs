namespace Hive.Queen.Core;

/// <summary>
/// Remembers the delays of the present and the previous period of
/// <see cref="QueenLimits.LagMemoryTicks"/>. One quick write does not make a slow disk look fast.
/// </summary>
internal sealed class RecentDelay(QueenLimits limits)
{
    private (long Longest, int SlowTicks) _present;
    private (long Longest, int SlowTicks) _previous;
    private int _elapsed;

    /// <summary>The longest delay, in ticks.</summary>
    public long Longest => Math.Max(_present.Longest, _previous.Longest);

    /// <summary>True if the work was slow for seconds in all.</summary>
    public bool IsSlow => _present.SlowTicks + _previous.SlowTicks >= limits.StallTicks;

    /// <param name="age">The age of the oldest unfinished work, in ticks.</param>
    public void Tick(long age)
    {
        _present.Longest = Math.Max(_present.Longest, age);
        if (age >= limits.SlowWriteTicks) _present.SlowTicks++;
        if (++_elapsed < limits.LagMemoryTicks) return;
        (_previous, _present, _elapsed) = (_present, default, 0);
    }
}
