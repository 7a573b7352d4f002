namespace Hive.Standby;

/// <summary>The decisions of one drone about one volume, under a record that the drone has stored.</summary>
public sealed class ReplicaPlanner(string node, StandbyRecord record)
{
    private readonly VolumeHistory _history = new(record);

    internal StandbyMutant Mutant { get; init; }

    private bool IsPrimary => record.Primary == node;

    /// <summary>True if a drone replaces its record. An order may be late, or come from a restored state.</summary>
    public static bool Supersedes(StandbyRecord offered, StandbyRecord? known) =>
        !offered.IsUnconfirmed && (known is null || offered.Serial > known.Serial);

    /// <summary>The newest snapshot that both nodes have. Returns null if the transfer must be whole.</summary>
    public static SnapshotId? CommonParent(IEnumerable<SnapshotId> own, IEnumerable<SnapshotId> theirs) =>
        own.Intersect(theirs).MaxBy(snapshot => snapshot.Order);

    /// <summary>Finds a snapshot of the standby which shows that the primary went back. Returns null if there is none.</summary>
    public static SnapshotId? FindAhead(SnapshotId newest, IEnumerable<SnapshotId> own, IEnumerable<SnapshotId> theirs)
    {
        SnapshotId[] ofEpoch = [.. theirs.Where(other => other.Epoch == newest.Epoch)];
        SnapshotId? last = ofEpoch.LastOrDefault();
        bool wasPassed = last is not null && !own.Contains(last) && own.Any(last.IsRepeatedBy);
        if (wasPassed) return last;
        return ofEpoch.LastOrDefault(other => other.Number > newest.Number || own.Any(other.IsRivalOf));
    }

    /// <summary>Finds the snapshot with which a new primary begins. Returns null if it has none that fits.</summary>
    internal static SnapshotId? FindPromotable(StandbyRecord record, IEnumerable<SnapshotId> snapshots)
    {
        if (record.Base is not { } wanted) return null;
        bool mustBeExact = record.Final is not null || record.Partners.Count > 0;
        if (mustBeExact) return snapshots.Contains(wanted) ? wanted : null;

        // The former primary may have delivered another snapshot since the leader has looked.
        return snapshots.LastOrDefault(snapshot => snapshot.Epoch == wanted.Epoch && snapshot.Number >= wanted.Number);
    }

    /// <summary>Says why this node does not take a snapshot now. Returns null if it does.</summary>
    public string? FindRefusal(SnapshotId snapshot, long? label, ReplicaReport present)
    {
        // An undo point of an earlier epoch must not become the node's newest snapshot, which a failover would take.
        bool isEarlier = record.Origin <= snapshot.Epoch && snapshot.Epoch < record.Epoch;
        bool isWanted = snapshot.Epoch == record.Epoch || (isEarlier && present.Snapshots.Any(one => one.Epoch == record.Epoch));
        if (!record.SendsTo(node) || !isWanted) return $"{node} is not the standby of this epoch";
        if (_history.IsStray(node, snapshot, label)) return $"{node} does not know the branch of the snapshot {snapshot}";

        // The numbers of two branches would mix.
        bool hasStray = present.Snapshots.Any(one => one.Epoch >= record.Epoch && _history.IsStray(node, one, present.LabelOf(one)));
        return hasStray ? $"{node} first keeps a copy with other writes" : null;
    }

    public bool IsServing(ReplicaFacts state) =>
        IsPrimary && state.LinkedEpoch == record.Epoch && state.CopyOf(record.Epoch) is not null;

    /// <summary>The next step towards the node's role. Returns null if there is none, or if it must wait for a pod.</summary>
    public ReplicaStep? NextForRole(ReplicaFacts state)
    {
        if (state.IsHeld) return null;
        if (state.LinkedEpoch is { } linked && !IsCurrent(linked)) return new ReplicaStep.Unlink();
        if (!IsPrimary || record.IsEnded) return null;

        bool becomesLocal = record.Change?.Kind == StandbyChangeKind.ToLocal;
        if (state.HasFolder)
        {
            bool isAwaited = record is { IsStarted: false, Base: null } && !becomesLocal;
            return isAwaited ? new ReplicaStep.Import(record.Epoch) : null;
        }
        if (state.CopyOf(record.Epoch) is null)
        {
            return FindBase(state) is { } snapshot ? new ReplicaStep.Promote(snapshot, record.Epoch) : null;
        }
        if (state.LinkedEpoch is null) return new ReplicaStep.Link(record.Epoch);
        return becomesLocal && !state.AwaitsLeader ? new ReplicaStep.Export(record.Epoch) : null;
    }

    /// <summary>The next step that frees room. Returns null if there is none.</summary>
    public ReplicaStep? NextCleanup(ReplicaFacts state)
    {
        if (!state.HasImage) return null;
        WritableCopy? former = state.Copies.FirstOrDefault(copy => !IsCurrent(copy.Epoch));
        bool isSaved = former?.SameAs is not null && former.SameAs == record.Final;
        bool isFree = former is not null && former.Epoch != state.LinkedEpoch;
        if (isFree && isSaved) return new ReplicaStep.DropCopy(former!.Epoch);

        SnapshotId[] strays = [.. state.Snapshots.Where(snapshot => _history.IsStray(node, snapshot, state.LabelOf(snapshot)))];
        if (SnapshotRetention.FindSurplus(record, state, strays) is { } surplus) return new ReplicaStep.DropSnapshot(surplus);
        if (former is not null) return isFree ? new ReplicaStep.KeepCopy(former.Epoch) : null;

        // A backup has replaced the data, and this snapshot may be newer than that backup.
        SnapshotId? replaced = state.Snapshots.LastOrDefault(snapshot => snapshot.Epoch < record.Origin);
        if (replaced is not null) return new ReplicaStep.KeepSnapshot(replaced);
        if (strays.Length > 0 && !record.IsEnded) return NextForFork(state, strays);

        // Only the end of the image makes kept files cost their whole size.
        bool isSurplus = IsImageSurplus(state);
        bool copiesOut = isSurplus || Mutant == StandbyMutant.KeptFilesAreCopiedOut;
        if (copiesOut && state.KeptInImage is [var kept, ..]) return new ReplicaStep.CopyOut(kept);
        return isSurplus ? new ReplicaStep.RemoveImage() : null;
    }

    public ReplicaReport Report(ReplicaFacts state)
    {
        bool expectsData = IsPrimary && (record.IsStarted || record.Base is not null);
        bool hasData = state.CopyOf(record.Epoch) is not null || FindBase(state) is not null;
        return new ReplicaReport
        {
            Record = record,
            Snapshots = state.Snapshots,
            Labels = state.Labels,
            HasImage = state.HasImage,
            HasFolder = state.HasFolder,
            IsHeld = state.IsHeld,
            IsServing = IsServing(state),
            IsLost = expectsData && !hasData && !state.HasFolder,
            OwnEpochs = [.. state.Copies.Select(copy => copy.Epoch).Union(state.KeptEpochs)],
            Current = IsServing(state) ? state.CopyOf(record.Epoch)!.SameAs : null,
        };
    }

    private bool IsCurrent(long epoch) => IsPrimary && epoch == record.Epoch;

    /// <summary>Strays stay until the record names their fork, so that a user hears of it.</summary>
    private ReplicaStep? NextForFork(ReplicaFacts state, SnapshotId[] strays)
    {
        if (record.LastFork is not { } fork || fork.Node != node || !strays.Contains(fork.Kept)) return null;
        SnapshotPlace PlaceOf(SnapshotId snapshot) => _history.Locate(snapshot, state.LabelOf(snapshot));

        // The ancestors go first. Otherwise the next one would look like another fork.
        bool IsAncestor(SnapshotId stray) => stray != fork.Kept && _history.Contains(PlaceOf(fork.Kept), PlaceOf(stray));
        SnapshotId? ancestor = strays.FirstOrDefault(IsAncestor);
        return ancestor is null ? new ReplicaStep.KeepFork(fork.Kept) : new ReplicaStep.DropSnapshot(ancestor);
    }

    private bool IsImageSurplus(ReplicaFacts state)
    {
        if (IsPrimary) return record.IsEnded && (state.HasFolder || state.Copies.Count == 0);
        bool isReplaced = !record.SendsTo(node) && record is { HasCopy: true, LateSince: null, Setback: null };
        return record.IsEnded || (isReplaced && !state.IsCopyInDoubt);
    }

    /// <summary>Returns null once pods may have written, because a second copy of the base would lose their writes in silence.</summary>
    private SnapshotId? FindBase(ReplicaFacts state) => record.IsStarted ? null : FindPromotable(record, state.Snapshots);
}
