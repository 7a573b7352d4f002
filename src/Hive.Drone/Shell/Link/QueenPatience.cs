using DotNext.Diagnostics;

namespace Hive.Drone.Shell;

/// <summary>
/// How long a drone waits for a queen's answer to a renewal before it asks the next one too. The limit
/// grows while answers are slow or irregular, because new connections would add to the load of busy
/// queens. It only chooses a queen, and never decides about sessions or fencing.
/// </summary>
/// <remarks>
/// Renewals overlap, so the time between two answers does not show how long one takes. The detector
/// therefore gets its own timeline, on which each heartbeat follows the last by one response time.
/// </remarks>
/// <param name="longest">The upper bound of <see cref="Limit"/>. Default: <see cref="Longest"/>.</param>
public sealed class QueenPatience(TimeSpan? longest = null)
{
    /// <summary>Leaves the next queen one second to answer before the session ends.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(2);

    /// <summary>The next queen is asked when a silence that long has a probability below 10^-8.</summary>
    private const double Suspicion = 8;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(25);

    // With prompt answers, these values give a limit of 1.5 s. A shorter one would move all drones whenever the queens pause together.
    private readonly PhiAccrualFailureDetector _detector = new(estimatedFirstHeartbeat: TimeSpan.FromMilliseconds(10))
    {
        AcceptableHeartbeatPause = TimeSpan.FromSeconds(1),
        MinStdDeviation = TimeSpan.FromMilliseconds(95),
        MaxSampleSize = 30,
    };
    private readonly TimeSpan _longest = longest ?? Longest;
    private readonly Lock _gate = new();
    private Timestamp _last = new(TimeSpan.FromSeconds(1));

    /// <summary>The time to wait for the next answer.</summary>
    public TimeSpan Limit
    {
        get
        {
            lock (_gate) return FindLimit();
        }
    }

    /// <summary>Records how long a renewal took, whether it was answered or given up.</summary>
    public void Observe(TimeSpan waited)
    {
        lock (_gate)
        {
            // The detector drops a heartbeat that is far too late, and would then drop all later ones.
            TimeSpan limit = FindLimit();
            _last += waited < limit ? waited : limit;
            _detector.ReportHeartbeat(_last);
        }
    }

    private TimeSpan FindLimit()
    {
        // Rounding can make the variance of equal samples negative. The detector does not recover from the resulting NaN.
        if (double.IsNaN(_detector.GetValue(_last))) _detector.Reset();
        if (!_detector.IsMonitoring) _detector.ReportHeartbeat(_last);
        TimeSpan limit = Step;
        while (limit < _longest && _detector.GetValue(_last + limit) < Suspicion) limit += Step;
        return limit < _longest ? limit : _longest;
    }
}
