namespace Hive.Standby;

/// <summary>What the leader knows of a node, for one group of volumes.</summary>
public sealed record NodeStanding(string Name)
{
    /// <summary>True while the node has a session, or its pods run on during an announced absence.</summary>
    public bool MayWrite { get; init; }

    /// <summary>True if its fenced pods are certainly dead, and may be replaced.</summary>
    public bool IsFenced { get; init; }

    /// <summary>True from the start of its shutdown until its drone is back.</summary>
    public bool IsShuttingDown { get; init; }

    public bool IsCordoned { get; init; }

    public bool IsInMaintenance => IsCordoned || IsShuttingDown;

    /// <summary>True if it can hold such volumes, and the selectors of the group's pods allow it.</summary>
    public bool Suits { get; init; }

    /// <summary>True if it is ready, and no cordon or taint keeps the group's pods away.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Why the scheduler would not place the group's pods beside the node's other pods. Null if it would.</summary>
    public string? Lack { get; init; }

    public long FreeBytes { get; init; }
}

/// <summary>What the leader knows of a volume.</summary>
/// <param name="Name">The name of its folder.</param>
/// <param name="Reports">By node. A node that has not answered is missing.</param>
public sealed record VolumeStanding(string Name, StandbyRecord Record, IReadOnlyDictionary<string, ReplicaReport> Reports, LagWatch Watch)
{
    /// <summary>Cannot be replaced, because <see cref="History"/> derives from it.</summary>
    public StandbyRecord Record { get; } = Record;

    /// <summary>The partners that its present pods call for.</summary>
    public IReadOnlyList<string> WantedPartners { get; init; } = [];

    /// <summary>True if a container has run on it, or data was loaded. No drone creates an empty folder for it then.</summary>
    public bool HasHadData { get; init; }

    internal StandbyMutant Mutant { get; init; }

    internal VolumeHistory History { get; } = new(Record);

    /// <summary>The primary's report, if it was made under the present record.</summary>
    public ReplicaReport? CurrentPrimaryReport => CurrentReportOf(Record.Primary);

    /// <summary>True if no container runs on the volume, and none can start.</summary>
    public bool IsReleased => Record.Change is not null && CurrentPrimaryReport is { IsHeld: false };

    /// <summary>The primary's report under any record.</summary>
    public ReplicaReport? LastPrimaryReport => ReportOf(Record.Primary);

    /// <summary>A broken image is broken under any record. Whether data is missing depends on the present one.</summary>
    public bool IsAiling
    {
        get
        {
            bool isBroken = LastPrimaryReport is { IsBroken: true };
            bool isLost = CurrentPrimaryReport is { IsLost: true };
            bool wentBack = Record.Setback is not null;
            return isBroken || isLost || wentBack;
        }
    }

    /// <summary>True if the primary's mount is the present branch.</summary>
    internal bool IsAdmitted => CurrentPrimaryReport is { IsServing: true, Mount: { } mount } && Record.Admits(mount);

    /// <summary>The last snapshot from which the primary's writable copy descends. Null if it has only the files of a folder.</summary>
    internal SnapshotPlace? PrimaryTip
    {
        get
        {
            SnapshotId? own = SnapshotsOn(Record.Primary).LastOrDefault(snapshot => snapshot.Epoch == Record.Epoch);
            if (own is not null) return Locate(Record.Primary, own);
            return Record.Base is null ? null : new SnapshotPlace(Record.Base, Record.Epoch);
        }
    }

    /// <summary>The same reports beside another record.</summary>
    internal VolumeStanding Under(StandbyRecord record) => new(Name, record, Reports, Watch) { Mutant = Mutant };

    public ReplicaReport? ReportOf(string? node) => node is null ? null : Reports.GetValueOrDefault(node);

    public ReplicaReport? CurrentReportOf(string? node)
    {
        ReplicaReport? report = ReportOf(node);
        bool isCurrent = report?.Record?.Serial == Record.Serial;
        return isCurrent ? report : null;
    }

    /// <summary>The snapshot with which a node could take over. Returns null if it has none, or does not answer.</summary>
    public SnapshotId? NewestOn(string? node) => SnapshotsOn(node).LastOrDefault();

    /// <summary>True if the standby answers, and its newest snapshot is current.</summary>
    public bool IsCopySeen => NewestOn(Record.Standby) is { } newest && IsCurrent(Record.Standby!, newest);

    /// <summary>True if a node's snapshot is an ancestor of the present data, and has all writes that a standby has confirmed.</summary>
    internal bool IsCurrent(string node, SnapshotId snapshot)
    {
        SnapshotPlace place = Locate(node, snapshot);
        bool isOfEpoch = snapshot.Epoch == Record.Epoch || snapshot == Record.Base;
        if (!isOfEpoch || History.IsForked(place)) return false;
        if (Record.Protected is not { } confirmed) return true;
        return !History.Lacks(place, confirmed);
    }

    internal bool IsDamagedOn(string? node) => Mutant != StandbyMutant.DamageIsIgnored && ReportOf(node) is { IsDamaged: true };

    internal SnapshotPlace Locate(string node, SnapshotId snapshot) => History.Locate(snapshot, ReportOf(node)?.LabelOf(snapshot));

    /// <inheritdoc cref="VolumeHistory.FindLastShared"/>
    internal SnapshotId? FindLastShared(string node, SnapshotId snapshot)
    {
        if (Mutant == StandbyMutant.OldCopyGetsNewStamp) return snapshot;

        // A machine that has resumed with its memory keeps its branch, so its snapshot seems to fork later than it does.
        List<SnapshotId?> bounds = [History.FindLastShared(Locate(node, snapshot))];
        if (FindFirstRepetition(node, snapshot) is { } first) bounds.Add(History.FindLastShared(Locate(node, first)));
        if (Record.LastFailover is { Setback: { } setback } failover && (failover.From, failover.Epoch) == (node, snapshot.Epoch))
        {
            bounds.Add(setback.BackTo);
        }
        return bounds.Contains(null) ? null : bounds.MinBy(bound => bound!.UnixSeconds);
    }

    /// <summary>Finds the node's first snapshot, up to this one, whose number the history knows from an earlier time.</summary>
    internal SnapshotId? FindFirstRepetition(string node, SnapshotId last) => SnapshotsOn(node)
        .Where(snapshot => snapshot.Epoch == last.Epoch && snapshot.Number <= last.Number)
        .FirstOrDefault(snapshot => History.IsRepetition(Locate(node, snapshot)));

    /// <summary>Finds the moment up to which the primary's files have all writes. Returns null if none is known.</summary>
    internal SnapshotId? FindLastSharedByPrimary()
    {
        if (LastPrimaryReport is not { IsServing: true }) return null;
        if (PrimaryTip is not { } tip) return null;
        bool hasOwnSnapshot = tip.Snapshot.Epoch == Record.Epoch;
        return hasOwnSnapshot ? FindLastShared(Record.Primary, tip.Snapshot) : History.FindLastShared(tip);
    }

    /// <inheritdoc cref="VolumeHistory.IsStray"/>
    internal IEnumerable<SnapshotId> StraysOn(string node)
    {
        // A node with a plain folder cannot take over, but its snapshots can still have the only copy of writes.
        if (ReportOf(node) is not { IsBroken: false } report) return [];
        return report.Snapshots.Where(snapshot => History.IsStray(node, snapshot, report.LabelOf(snapshot)));
    }

    internal SnapshotId[] SnapshotsOn(string? node)
    {
        if (ReportOf(node) is not { IsBroken: false, HasFolder: false } report) return [];
        return [.. report.Snapshots.Where(snapshot => snapshot.Epoch >= Record.Origin)];
    }
}

/// <summary>Volumes that share pods and their primary. They have one standby, and move together.</summary>
/// <param name="Now">Log time in seconds.</param>
/// <param name="UnixSeconds">The leader's clock.</param>
public sealed record VolumeGroup(IReadOnlyList<VolumeStanding> Volumes, IReadOnlyList<NodeStanding> Nodes, long Now, long UnixSeconds)
{
    /// <summary>Why Hive cannot replace the pods on the primary. Null if it can.</summary>
    public string? Obstacle { get; init; }

    /// <summary>True while a command loads other data into a volume.</summary>
    public bool IsBeingReplaced { get; init; }

    public bool HasSetback => Volumes.Any(volume => volume.Record.Setback is not null);

    public bool HasPodOnPrimary { get; init; }

    /// <summary>True if a pod also uses a claim outside this group, which a failover does not take back.</summary>
    public bool HasOtherClaims { get; init; }

    /// <summary>True if a pod waits for a node.</summary>
    public bool HasWaitingPod { get; init; }

    public NodeStanding PrimaryNode => NodeOf(Volumes[0].Record.Primary);

    /// <summary>Null unless all volumes have the same standby.</summary>
    public string? Standby
    {
        get
        {
            string? first = Volumes[0].Record.Standby;
            bool isCommon = Volumes.All(volume => volume.Record.Standby == first);
            return isCommon ? first : null;
        }
    }

    public string? Candidate => Volumes.Select(volume => volume.Record.Candidate).FirstOrDefault(node => node is not null);

    public string? Target => Volumes.Select(volume => volume.Record.Target).FirstOrDefault(node => node is not null);

    public string? Accepted => Volumes.Select(volume => volume.Record.Accepted).FirstOrDefault(node => node is not null);

    public NodeStanding NodeOf(string name) => Nodes.FirstOrDefault(node => node.Name == name) ?? new NodeStanding(name);

    public bool Takes(string? node) => node is not null && NodeOf(node) is { Suits: true, IsOpen: true };

    /// <summary>True if the pods would start on the node now.</summary>
    public bool Fits(string? node) => Takes(node) && NodeOf(node!).Lack is null;

    /// <summary>The newest snapshots of one moment with which a node could take over. Null if it has none.</summary>
    internal SnapshotId[]? MomentOn(string? node) => Moments.FindNewest([.. Volumes.Select(volume => volume.SnapshotsOn(node))]);

    internal StandbyRecord[] Each(Func<VolumeStanding, StandbyRecord> change) => [.. Volumes.Select(change)];

    /// <summary>Applies a rule that returns null for no change. Returns null if it changes no volume.</summary>
    internal StandbyRecord[]? TryEach(Func<VolumeStanding, StandbyRecord?> rule)
    {
        StandbyRecord?[] changed = [.. Volumes.Select(rule)];
        if (changed.All(record => record is null)) return null;
        return [.. changed.Zip(Volumes, (record, volume) => record ?? volume.Record)];
    }
}
