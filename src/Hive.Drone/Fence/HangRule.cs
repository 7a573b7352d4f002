namespace Hive.Drone.Fence;

/// <summary>
/// Tells a hanging loop from a slow one. A drone whose loop hangs stops renewing its session, so that
/// its pods are replaced. That helps only if the other machines are faster.
/// </summary>
public sealed class HangRule
{
    /// <summary>A turn of this length shows a disk that is slow, but completes its writes.</summary>
    private static readonly TimeSpan SlowTurn = TimeSpan.FromSeconds(1);

    /// <summary>How long a slow turn is remembered.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private HostTime? _turnBegan;
    private HostTime? _slowTurnEnded;

    public void BeginTurn(HostTime now) => _turnBegan = now;

    public void EndTurn(HostTime now)
    {
        if (_turnBegan is { } began && now - began >= SlowTurn) _slowTurnEnded = now;
        _turnBegan = null;
    }

    public bool Hangs(HostTime now, bool isQueenSlow)
    {
        if (_turnBegan is not { } began) return false;
        bool wasSlow = _slowTurnEnded is { } ended && began - ended < Memory;
        TimeSpan limit = isQueenSlow || wasSlow ? DroneLimits.LongestSlowTurn : DroneLimits.LongestTurn;
        return now - began > limit;
    }
}
