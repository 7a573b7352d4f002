using Hive.Drone.Contracts;

namespace Hive.Drone.Fence;

/// <summary>
/// Tells a hanging loop from a slow one. A drone whose loop hangs stops renewing its session, so that
/// its pods are replaced. That helps only if the other machines are faster.
/// </summary>
public sealed class HangRule
{
    /// <summary>How long a slow turn is remembered.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private HostTime? _turnBegan;
    private (TimeSpan Length, HostTime Ended) _slowest;

    public void BeginTurn(HostTime now) => _turnBegan = now;

    public void EndTurn(HostTime now)
    {
        if (_turnBegan is { } began && now - began > SlowestBefore(began)) _slowest = (now - began, now);
        _turnBegan = null;
    }

    public bool Hangs(HostTime now, bool isQueenSlow)
    {
        if (_turnBegan is not { } began) return false;
        TimeSpan waited = now - began;
        if (waited > DroneLimits.LongestSlowTurn) return true;
        bool isUsual = waited <= DroneLimits.LongestTurn || waited <= 2 * SlowestBefore(began);
        return !isUsual && !isQueenSlow;
    }

    private TimeSpan SlowestBefore(HostTime time) => time - _slowest.Ended < Memory ? _slowest.Length : TimeSpan.Zero;
}
