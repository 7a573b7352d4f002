namespace Hive.Queen.Core;

/// <summary>
/// Detects that a position follows its goal too late. It compares the position with the goal of an
/// earlier tick, so work that creeps counts like work that stands still.
/// </summary>
/// <param name="limit">The number of ticks that a goal may take.</param>
internal sealed class Backlog(int limit)
{
    /// <summary>A goal that cannot be reached until <see cref="Learn"/> names it.</summary>
    public const ulong Unknown = ulong.MaxValue;

    /// <summary>A ring with the goals of the last ticks.</summary>
    private readonly ulong[] _goals = new ulong[limit];
    private long _busyTicks;

    /// <summary>Stays true until the lag is less than half the limit, so that it does not flap.</summary>
    public bool IsLate { get; private set; }

    public void Tick(ulong wanted, ulong reached)
    {
        if (reached >= wanted)
        {
            (_busyTicks, IsLate) = (0, false);
            return;
        }
        int lag = IsLate ? limit / 2 : limit;
        IsLate = _busyTicks >= lag && reached < _goals[(_busyTicks - lag) % limit];
        _goals[_busyTicks++ % limit] = wanted;
    }

    /// <summary>Replaces each unknown goal. Its time still counts from its own tick.</summary>
    public void Learn(ulong goal) => _goals.AsSpan().Replace(Unknown, goal);
}
