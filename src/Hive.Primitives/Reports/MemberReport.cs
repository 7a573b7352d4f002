namespace Hive;

/// <summary>
/// What a queen or drone knows about its own health. Each <see cref="IMetricsSource"/> adds its part.
/// The report holds durations instead of times, because clocks differ. A missing part means "unknown".
/// </summary>
public sealed record MemberReport
{
    /// <summary><c>/metrics</c> answers with the report if the request accepts this type.</summary>
    public const string MediaType = "application/vnd.hive.report+json";

    public static MemberReport Empty { get; } = new();

    public DiskReport? Disk { get; init; }

    /// <summary>The time until the member's certificate expires.</summary>
    public long? CertificateSeconds { get; init; }

    /// <summary>Null if the member keeps no snapshots.</summary>
    public SnapshotReport? Snapshots { get; init; }

    /// <summary>Null if the cluster has no repository for backups.</summary>
    public RepositoryReport? Backups { get; init; }

    /// <summary>The bytes in a drone's largest volumes, by the names of their folders.</summary>
    public IReadOnlyDictionary<string, long>? Volumes { get; init; }

    /// <summary>Null if the member has no store with a quota.</summary>
    public QuotaReport? Store { get; init; }

    public DigestReport? Digest { get; init; }

    /// <summary>The longest recent wait for a write while the disk is slow, otherwise zero.</summary>
    public long SlowWriteMilliseconds { get; init; }

    public bool IsRebuilding { get; init; }

    /// <summary>The member answers, but does not advance.</summary>
    public bool IsStalled { get; init; }

    /// <summary>The member knows of two machines that claim to be the same queen.</summary>
    public bool SeesCopy { get; init; }

    /// <summary>The member refuses a queen that was removed or left out, or that has another history.</summary>
    public bool RefusesPeer { get; init; }

    /// <summary>A running queen has committed writes that this member lacks, and the reverse.</summary>
    public bool SeesRivalHistory { get; init; }

    /// <summary>The member keeps files with a history that the cluster has replaced.</summary>
    public bool KeepsDivergedFiles { get; init; }

    public IReadOnlyList<LoopReport>? Loops { get; init; }

    public MemberReport With(IEnumerable<IMetricsSource> sources) => sources.Aggregate(this, (report, source) => source.AddTo(report));
}

/// <summary>The disk with a member's data, in bytes.</summary>
public sealed record DiskReport(long Capacity, long Available);

/// <param name="AgeSeconds">Of the newest snapshot. Null if there is none.</param>
public sealed record SnapshotReport(long? AgeSeconds, bool HasFailed, long? IntervalSeconds = null);

/// <param name="AgeSeconds">Of the last complete backup. Null if there is none.</param>
/// <param name="VerifiedAgeSeconds">Of the last verified backup. Null if there is none.</param>
public sealed record RepositoryReport(long IntervalSeconds, long? AgeSeconds, long? VerifiedAgeSeconds, bool IsDamaged)
{
    /// <summary>Null if the member has not looked at the repository.</summary>
    public RepositorySight? Sight { get; init; }
}

/// <summary>The result of one look at the repository.</summary>
/// <param name="Backup">The id of the last backup at that time. The look says nothing about a later one.</param>
/// <param name="Problem">Null if the backups are there.</param>
public sealed record RepositorySight(string Backup, string? Problem = null);

/// <summary>The store's memory, in bytes.</summary>
public sealed record QuotaReport(long Used, long Quota);

/// <summary>The result of comparing a member's state with that of the others.</summary>
/// <param name="EqualAt">The last log index at which the states were equal.</param>
/// <param name="EqualMembers">Includes this member.</param>
public sealed record DigestReport(long EqualAt, int EqualMembers, bool Differs);
