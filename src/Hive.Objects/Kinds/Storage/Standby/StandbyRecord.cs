using System.Text.Json.Serialization;

namespace Hive.Objects;

/// <summary>
/// Says which node has the current data of a volume of the class <c>standby</c>. It is an annotation
/// of the PersistentVolume. Each drone stores it before it acts on it.
/// </summary>
public sealed record StandbyRecord
{
    /// <summary>Rises with each change that concerns the drones. They ignore a lower one.</summary>
    public required long Serial { get; init; }

    /// <summary>The serial at which the primary got its writable copy.</summary>
    public required long Epoch { get; init; }

    /// <summary>The epoch in which the data came from a folder. Earlier snapshots are not its ancestors.</summary>
    public required long Origin { get; init; }

    public required string Primary { get; init; }

    public string? Standby { get; init; }

    /// <summary>The next standby. The primary sends to both nodes until one of them is current. Earlier releases drop it.</summary>
    public string? Candidate { get; init; }

    /// <summary>Former primaries, standbys and candidates that may still have a copy.</summary>
    public required IReadOnlyList<string> Retired { get; init; }

    /// <summary>
    /// The first snapshots that a retired standby had not confirmed. If the primary had resumed with an older
    /// memory, only they show that this standby has lost writes. Null if no standby is retired.
    /// </summary>
    public IReadOnlyList<SnapshotId>? MissedByRetired { get; init; }

    /// <summary>The folders of the other volumes of its pods. Partners have common snapshots, and move together.</summary>
    public IReadOnlyList<string> Partners { get => field ?? []; init; }

    /// <summary>The snapshot with which the epoch begins. Null if it begins with a folder.</summary>
    public SnapshotId? Base { get; init; }

    /// <summary>The snapshot with all writes of the previous epoch. Null if that epoch has not ended in order.</summary>
    public SnapshotId? Final { get; init; }

    /// <summary>The recent branches, in the order of their start. The last one is the present data. Earlier releases drop them.</summary>
    public IReadOnlyList<VolumeBranch> Branches { get => field ?? []; init; }

    /// <summary>A recent snapshot of this epoch, or at first its base. A primary that lacks it went back.</summary>
    public SnapshotPlace? Reached { get; init; }

    /// <summary>A recent snapshot that a standby has confirmed. A standby that lacks it went back.</summary>
    public SnapshotPlace? Protected { get; init; }

    /// <summary>No container starts on the volume while its primary lacks writes.</summary>
    public StandbySetback? Setback { get; init; }

    public StandbyFork? LastFork { get; init; }

    /// <summary>True once the primary has the writable copy of this epoch. No pod starts earlier.</summary>
    public bool IsStarted { get; init; }

    /// <summary>True once the standby has a whole snapshot of the current data.</summary>
    public bool HasCopy { get; init; }

    /// <summary>The log time, in seconds, from which the standby may lack writes. Null while it keeps up.</summary>
    public long? LateSince { get; init; }

    /// <summary>While <see cref="LateSince"/> is set: the same moment by the leader's clock. Log time misses outages.</summary>
    public long? LateSinceUnixSeconds { get; init; }

    /// <summary>A failover that may lose more waits for a command. With zero, each failover waits.</summary>
    public required int MaxLossSeconds { get; init; }

    /// <summary>True after a restore, until primary and standby have said that they know no newer record.</summary>
    public bool IsUnconfirmed { get; init; }

    /// <summary>True if the data is a plain folder again. The drones then remove their images.</summary>
    public bool IsEnded { get; init; }

    /// <summary>No container starts on the volume during a change.</summary>
    public StandbyChange? Change { get; init; }

    /// <summary>The node to which a user wants to move the volume.</summary>
    public string? Target { get; init; }

    /// <summary>The node whose copy a user has accepted.</summary>
    public string? Accepted { get; init; }

    /// <summary>The <see cref="StandbyProblem.Moment"/> that this user has read. The consent covers no earlier write.</summary>
    public long? AcceptedMoment { get; init; }

    public StandbyFailover? LastFailover { get; init; }

    /// <summary>True if the former primary of <see cref="LastFailover"/> has shown a disk without the files of that epoch.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LacksKeptFiles { get; init; }

    /// <summary>The oldest comes first.</summary>
    public required IReadOnlyList<UndoPoint> UndoPoints { get; init; }

    /// <summary>It becomes an undo point when the leader sees the rollout.</summary>
    public PreparedSnapshot? Prepared { get; init; }

    /// <summary>It stays until the files have gone back, or for a day.</summary>
    public PendingRollback? PendingRollback { get; init; }

    /// <summary>Why the volume is not protected, or cannot be used.</summary>
    public StandbyProblem? Problem { get; init; }

    [JsonIgnore]
    public IEnumerable<string> Nodes => Retired.Prepend(Candidate).Prepend(Standby).Prepend(Primary).OfType<string>();

    /// <summary>True if pods may start on the primary.</summary>
    [JsonIgnore]
    public bool IsSettled => IsStarted && !IsUnconfirmed && Change is null && Setback is null;

    /// <summary>The serial begins at the time, so that it exceeds what drones remember of an earlier volume of this name.</summary>
    public static StandbyRecord New(string node, int maxLossSeconds, Time now)
    {
        long serial = now.UnixSeconds;
        return new StandbyRecord
        {
            Serial = serial,
            Epoch = serial,
            Origin = serial,
            Primary = node,
            MaxLossSeconds = maxLossSeconds,
            Retired = [],
            UndoPoints = [],
        };
    }

    public StandbyRecord Next()
    {
        Invariant.Check(!IsUnconfirmed);
        return this with { Serial = Serial + 1 };
    }

    /// <summary>True if the primary sends its snapshots to this node.</summary>
    public bool SendsTo(string node) => node == Standby || node == Candidate;

    /// <summary>True if the leader has compared this mount of the writable copy with the volume's history.</summary>
    public bool Admits(long mount) => Setback is null && Branches is [.., var last] && last.Id == mount;

    public StandbyRecord WithConsent(StandbyProblem shown) => this with { Accepted = shown.Offer, AcceptedMoment = shown.Moment };

    public StandbyRecord WithoutConsent() => this with { Accepted = null, AcceptedMoment = null };

    /// <summary>Says why no container may start on the volume on this node. Returns null if one may.</summary>
    public string? ObstacleOn(string node)
    {
        if (IsUnconfirmed) return "waits until its nodes have confirmed which copy is the newest";
        if (Setback is not null) return $"waits, because {Setback.Describe(Primary)}";
        if (Change is not null) return Change.Describe();
        if (Primary != node) return $"is on the node {Primary}";
        return IsStarted ? null : $"is being prepared on {Primary}";
    }
}

public enum StandbyChangeKind { Move, Rollback, FromLocal, ToLocal }

/// <summary>Work for which the pods of a volume must stop.</summary>
/// <param name="Snapshot">The goal of a rollback.</param>
public sealed record StandbyChange(StandbyChangeKind Kind, SnapshotId? Snapshot = null)
{
    public string Describe() => Kind switch
    {
        StandbyChangeKind.Move => "is being moved",
        StandbyChangeKind.Rollback => "is being rolled back",
        _ => "is changing its class",
    };
}

/// <param name="From">The former primary. It keeps its files of <paramref name="Epoch"/>.</param>
/// <param name="BackTo">The snapshot to which the data went back. Its time is zero if that is unknown.</param>
/// <param name="Setback">Null unless the former primary's disk had gone back.</param>
public sealed record StandbyFailover(string From, long Epoch, SnapshotId BackTo, long UnixSeconds, StandbySetback? Setback = null);

/// <summary>A snapshot from before a rollout. For one from before a rollback of the data, both revisions are zero.</summary>
/// <param name="From">The namespace had no other rollout since this revision.</param>
/// <param name="Until">The first revision at which the rollout was seen.</param>
public sealed record UndoPoint(SnapshotId Snapshot, long From, long Until);

/// <summary>A snapshot that the API server has ordered before it stored a new pod template.</summary>
/// <param name="Templates">A hash of the namespace's pod templates at <paramref name="Revision"/>.</param>
/// <param name="Revision">Was read after the snapshot.</param>
public sealed record PreparedSnapshot(SnapshotId Snapshot, string Templates, long Revision);

/// <summary><c>hive rollback --with-data</c> notes this before it changes an object, so that an interruption shows.</summary>
/// <param name="To">The value of <c>--to</c> with which the command reaches the same goal again. Empty after a restore.</param>
/// <param name="UnixSeconds">When the leader first saw it. Null until then.</param>
public sealed record PendingRollback(SnapshotId Goal, string To, long? UnixSeconds = null)
{
    public string DescribeRemedy(string space, string claim)
    {
        string files = ShellCommand.Cite($"hive volume rollback {claim} -n {space} --to {Goal.ToString()}");
        if (To.Length == 0) return $"If the objects are back already, {files} finishes it";
        return $"To finish it, repeat that command with --to {To}. If the objects are back already, {files} is enough";
    }
}

/// <param name="StopsPods">True if the volume cannot be used.</param>
/// <param name="Offer">The node whose copy a user could accept.</param>
/// <param name="Moment">That copy has all writes from before this Unix time. Null if the text names no time.</param>
public sealed record StandbyProblem(string Text, bool StopsPods = false, string? Offer = null, long? Moment = null);
