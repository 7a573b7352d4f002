namespace Hive.Drone.Contracts;

/// <summary>The relation between this machine and its node.</summary>
public enum SessionState
{
    /// <summary>The drone has not found or created its Node yet.</summary>
    Unregistered,

    /// <summary>The drone waits for the queens to decide whether this machine has the name.</summary>
    Asking,

    /// <summary>The drone has a valid session.</summary>
    Active,

    /// <summary>The machine acts as the node without a valid session.</summary>
    Lapsed,

    /// <summary>Another machine has the name.</summary>
    Refused,

    /// <summary>The drone has stopped, and the queens expect it back.</summary>
    Absent,

    /// <summary>The machine stops its pods and powers off.</summary>
    ShuttingDown,

    /// <summary>The owner has removed the node. The machine must join again.</summary>
    Removed,
}

/// <summary>What <c>NodeSession</c> has decided. All other parts of the drone and its network read this value.</summary>
public sealed record SessionView
{
    public SessionState State { get; init; }

    /// <summary>Whether the machine may run pods and hold addresses.</summary>
    public NameStanding Standing { get; init; }

    /// <summary>Null until the Node is known.</summary>
    public string? NodeUid { get; init; }

    /// <summary>True from the grant of a session until the queens say that it has ended. Only then may the drone change its Node.</summary>
    public bool IsGranted { get; init; }

    /// <summary>The number of sessions that this process has got.</summary>
    public long Grants { get; init; }

    /// <summary>True while the queens certainly count this drone as alive.</summary>
    public bool HasSession { get; init; }

    /// <summary>True while the drone has a session, and its Node shows the status of this process and no absence.</summary>
    public bool IsEstablished { get; init; }

    /// <summary>If true, the machine creates a missing Node without its address, which would make it the holder of the name.</summary>
    public bool MayBeCopy { get; init; }

    /// <summary>True while the Node may still show the absence that an earlier process has announced.</summary>
    public bool ShowsAbsence { get; init; }

    /// <summary>True if that absence must be withdrawn now.</summary>
    public bool WithdrawsAbsence { get; init; }

    /// <summary>True if the drone announces an absence when it stops.</summary>
    public bool AnnouncesAbsence { get; init; }

    /// <summary>Until when fenced pods may run during the confirmed absence. Null if the session's deadline stays.</summary>
    public HostTime? AbsenceDeadline { get; init; }
}
