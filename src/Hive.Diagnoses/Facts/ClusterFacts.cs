using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Diagnoses;

/// <summary>What is known about the cluster itself and stands in no object. <see cref="Vitals"/> judges it.</summary>
public sealed record ClusterFacts
{
    /// <summary>For a plan, and for a caller who may not see the queens.</summary>
    public static readonly ClusterFacts None = new();

    public IReadOnlyList<QueenFacts> Queens { get; init; } = [];

    /// <summary>The verdict on the queens if they have no majority. Otherwise null.</summary>
    public string? NoMajority { get; init; }

    /// <summary>The value of <see cref="SettingTable.EncryptPodNetwork"/>.</summary>
    public bool EncryptsPods { get; init; }

    public StoreSpace Store { get; init; }

    /// <summary>The namespace that holds the most of a store that is nearly full.</summary>
    public (string Namespace, long Bytes)? Largest { get; init; }

    /// <summary>Null without a repository.</summary>
    public BackupHealth? Backups { get; init; }

    public VolumeFacts Volumes { get; init; } = VolumeFacts.None;

    /// <summary>Null unless an upgrade is unfinished.</summary>
    public UpgradeFacts? Upgrade { get; init; }

    /// <summary>Of the queens that keep snapshots.</summary>
    public IReadOnlyList<SnapshotFacts> Snapshots { get; init; } = [];

    public IReadOnlyList<DiskFacts> Disks { get; init; } = [];

    public IReadOnlyList<SlowDiskFacts> SlowDisks { get; init; } = [];

    public IReadOnlyList<CertificateFacts> Certificates { get; init; } = [];

    /// <summary>The nodes whose drones call with an expired certificate, each with the end of that certificate.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> ExpiredNodes { get; init; } = new Dictionary<string, DateTimeOffset>();

    /// <summary>The background loops that keep failing.</summary>
    public IReadOnlyList<LoopFacts> FailingLoops { get; init; } = [];

    public IReadOnlyList<OperationFacts> StuckOperations { get; init; } = [];

    public IReadOnlyList<(string Name, string Problem)> FailingReceivers { get; init; } = [];

    /// <summary>Null unless the cluster went back, and the owner has not ended that trouble.</summary>
    public RollbackFacts? Rollback { get; init; }

    public LaterEpochFacts? LaterEpoch { get; init; }

    public BusyObject? Busiest { get; init; }

    public static ObjectName Queen(string name) => new("hive.io", "v1", "queens", "Queen", "", name);

    public static ObjectName Node(string name) => ClusterView.NameOf<Node>("", name);

    /// <summary>Names a part of the cluster, such as its store.</summary>
    public static ObjectName Part(string name)
    {
        Invariant.Check(ClusterSubject.Parts.Contains(name));
        return new("hive.io", "v1", "cluster", "Cluster", "", name);
    }
}

/// <param name="State">As <c>hive status</c> shows it.</param>
/// <param name="Problems">What it reports, or why it does not answer.</param>
public sealed record QueenFacts(string Name, string Address, string State, IReadOnlyList<string> Problems)
{
    public const string NotAnswering = "not answering", Stalled = "stalled", Rebuilding = "rebuilding", NoLeader = "no leader";

    /// <summary>It is still joining, or its answer is only late while it renews its lease.</summary>
    public bool IsExcused { get; init; }
}

/// <param name="Problem">Why the upgrade has stopped. Null if it has not.</param>
/// <param name="IsResting">No machine has made a step for longer than one may take.</param>
public sealed record UpgradeFacts(int Upgraded, int Machines, string? Problem, bool IsResting);

/// <summary>How the backups to the repository have gone. Times are in seconds.</summary>
/// <param name="Age">Of the last good backup.</param>
public sealed record BackupHealth(long Interval, long? Age = null, long? VerifiedAge = null)
{
    /// <summary>Null until a backup is stored.</summary>
    public RepositoryFacts? Repository { get; init; }

    /// <summary>The time of each claim's newest copy, by NAMESPACE/CLAIM. Null if that is not known.</summary>
    public IReadOnlyDictionary<string, DateTime>? Copies { get; init; }

    /// <summary>The step of the running attempt.</summary>
    public string? Running { get; init; }

    /// <summary>Of the last attempt.</summary>
    public string? Problem { get; init; }

    public (string Found, string Advice)? Damage { get; init; }

    public string? FailedVerification { get; init; }

    public int ClaimsLeftOut { get; init; }

    /// <summary>What deserves a look although the backups are good.</summary>
    public IReadOnlyList<(string Found, string Advice)> Warnings { get; init; } = [];

    /// <summary>The deleted or replaced claims whose last data is in a backup.</summary>
    public IReadOnlyList<(string Found, string Advice)> GoneClaims { get; init; } = [];
}

/// <param name="Age">Of the queen's newest snapshot, in seconds.</param>
public sealed record SnapshotFacts(string Queen, long? Age, bool HasFailed);

/// <summary>The disk with the data of a queen or a drone, in bytes.</summary>
public sealed record DiskFacts(ObjectName Owner, long Capacity, long Available);

/// <param name="Life">The time from its issue to its end.</param>
public sealed record CertificateFacts(ObjectName Owner, DateTimeOffset End, TimeSpan Life);

/// <summary>The object that has got the most bytes of the store's last writes.</summary>
public sealed record BusyObject(ObjectName Name, int Writes, long Bytes, TimeSpan Within);
