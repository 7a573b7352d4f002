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

    /// <summary>Further goals are recorded later, so their age is too low.</summary>
    private const int MostGoals = 16_384;

    private readonly Queue<(ulong Goal, long Since)> _goals = new();
    private ulong _newest;
    private long _now;

    /// <summary>Ticks since the oldest open goal was set.</summary>
    public long Age { get; private set; }

    /// <summary>Stays true until the lag is less than half the limit, so that it does not flap.</summary>
    public bool IsLate { get; private set; }

    public void Tick(ulong wanted, ulong reached)
    {
        _now++;
        if (reached >= wanted)
        {
            _goals.Clear();
            (Age, IsLate) = (0, false);
            return;
        }
        while (_goals.Count > 0 && _goals.Peek().Goal <= reached) _ = _goals.Dequeue();
        if (_goals.Count == 0 || (wanted != _newest && _goals.Count < MostGoals)) Add(wanted, _now);
        Age = _now - _goals.Peek().Since;
        IsLate = Age >= (IsLate ? limit / 2 : limit);
    }

    /// <summary>Replaces each unknown goal. Its time still counts from its own tick.</summary>
    public void Learn(ulong goal)
    {
        for (int left = _goals.Count; left > 0; left--)
        {
            (ulong old, long since) = _goals.Dequeue();
            Add(old == Unknown ? goal : old, since);
        }
    }

    private void Add(ulong goal, long since)
    {
        _goals.Enqueue((goal, since));
        _newest = goal;
    }
}
