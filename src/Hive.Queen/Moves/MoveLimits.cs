namespace Hive.Queen.Moves;

/// <summary>When a member tries a change of addresses, in ticks. Safety depends on none of these.</summary>
public sealed record MoveLimits
{
    /// <summary>The time between two probes.</summary>
    public int ProbeTicks { get; init; } = 25;

    /// <summary>How long a call or a consent counts as current. It spans several probes.</summary>
    public int RecentTicks { get; init; } = 150;

    /// <summary>
    /// How long a member must be silent at its address before another address is tried. It is
    /// longer than a link needs to connect again.
    /// </summary>
    public int SilenceTicks { get; init; } = 300;

    /// <summary>The same for a machine that has run beside the member. It outlasts a restart of the member.</summary>
    public int CopySilenceTicks { get; init; } = 2000;

    /// <summary>How long a silent machine is remembered, and reported if it is a copy.</summary>
    public int CallerTicks { get; init; } = 1000;
}
