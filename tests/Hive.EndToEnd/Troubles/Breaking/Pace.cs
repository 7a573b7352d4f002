namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>The times of a trial.</summary>
/// <param name="Call">Maximum time of a call to the database.</param>
/// <param name="Report">Maximum time from a failure to its diagnosis.</param>
/// <param name="Watch">Minimum time for which a change that seems harmless is watched.</param>
/// <param name="AwaitsJobs">The application has its CronJob, and each step waits for a run.</param>
internal sealed record Pace(TimeSpan Call, TimeSpan Report, TimeSpan Watch, bool AwaitsJobs)
{
    public static readonly Pace Measured = new(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(45), true);

    /// <summary>For a machine that runs other tests too. It judges what is said, and not how soon.</summary>
    public static readonly Pace Patient = new(TimeSpan.FromSeconds(60), TimeSpan.FromMinutes(4), TimeSpan.FromSeconds(15), false)
    {
        Tolerance = TimeSpan.FromMinutes(3),
    };

    /// <summary>The manifests have the change from the start.</summary>
    public bool StartsBroken { get; init; }

    /// <summary>Seeds that are watched until they fail, because a busy machine may carry out their change late.</summary>
    public IReadOnlyList<int> Harmful { get; init; } = [];

    /// <summary>How long an alarm may last while all works. On a busy machine, a drone may rightly call slow answers a failure.</summary>
    public TimeSpan Tolerance { get; init; }

    /// <summary>Maximum time for an application to start, or to recover after an undo.</summary>
    public TimeSpan Recovery => Report + TimeSpan.FromMinutes(2);
}
