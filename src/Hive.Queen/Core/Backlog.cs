namespace Hive.Queen.Core;

/// <summary>
/// Detects that a position follows its goal too late. It measures how long one goal takes, so work
/// that creeps counts like work that stands still.
/// </summary>
/// <param name="limit">The number of ticks that a goal may take.</param>
internal sealed class Backlog(int limit)
{
    private ulong _goal;
    private long _age;

    /// <summary>Stays true until no work is left or a goal took less than half the limit, so that it does not flap.</summary>
    public bool IsLate { get; private set; }

    public void Tick(ulong wanted, ulong reached)
    {
        if (reached < Math.Min(_goal, wanted))
        {
            IsLate |= ++_age >= limit;
            return;
        }
        if (reached >= wanted || _age < limit / 2) IsLate = false;
        (_goal, _age) = (wanted, 0);
    }
}
