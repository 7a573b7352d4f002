using Hive.Histories;

namespace Hive.Standby;

/// <summary>
/// Tells what the snapshots of a volume descend from, by the branches of its record. The position
/// of a snapshot is its number. The present data is the last branch, which has no end yet.
/// </summary>
public sealed class VolumeHistory
{
    private readonly StandbyRecord _record;
    private readonly VolumeBranch[] _branches;

    /// <summary>The branches from which the present data descends. The oldest comes first.</summary>
    private readonly VolumeBranch[] _trunk;

    public VolumeHistory(StandbyRecord record)
    {
        _record = record;

        // A record of an earlier release has no branches.
        bool hasEpoch = record.Branches is [.., var last] && last.Epoch == record.Epoch;
        SnapshotPlace? start = record.Base is { } snapshot ? new SnapshotPlace(snapshot, snapshot.Epoch) : null;
        _branches = hasEpoch ? [.. record.Branches] : [new VolumeBranch(record.Epoch, record.Epoch, record.Primary, start)];
        _trunk = AncestorsOf(Present.Id);
    }

    public VolumeBranch Present => _branches[^1];

    public bool Lists(long branch) => _branches.Any(one => one.Id == branch);

    /// <summary>Finds the branch of a snapshot.</summary>
    /// <param name="label">The mount in which it was taken. Null if an earlier release has taken or received it.</param>
    public SnapshotPlace Locate(SnapshotId snapshot, long? label)
    {
        bool Covers(VolumeBranch branch) => branch.Epoch == snapshot.Epoch && StartOf(branch) < snapshot.Number;

        VolumeBranch? byNumber = _trunk.LastOrDefault(Covers) ?? _branches.LastOrDefault(Covers);
        if (label is not { } mount) return new SnapshotPlace(snapshot, byNumber?.Id ?? snapshot.Epoch);

        var labelled = new SnapshotPlace(snapshot, mount);
        if (_branches.Any(branch => (branch.Id == mount && Covers(branch)) || branch.Base == labelled)) return labelled;
        if (byNumber is { IsMount: false }) return new SnapshotPlace(snapshot, byNumber.Id);

        // An earlier release has dropped the branches from the record, which now names only the epoch of its base.
        bool isOfBareEpoch = byNumber is null && _branches[0].Base?.Branch == snapshot.Epoch;
        return isOfBareEpoch ? new SnapshotPlace(snapshot, snapshot.Epoch) : labelled;
    }

    /// <summary>True if a snapshot may have writes that the present data lacks.</summary>
    public bool IsForked(SnapshotPlace place) =>
        CompareWithPresent(place).Relation == HistoryRelation.Forked || IsDisplaced(place.Snapshot);

    /// <summary>True if one snapshot lacks writes of another.</summary>
    public bool Lacks(SnapshotPlace holder, SnapshotPlace wanted)
    {
        if (holder.Snapshot == wanted.Snapshot) return false;

        // Two snapshots have one position only if a machine has resumed with its memory.
        return HistoryOf(holder).Compare(HistoryOf(wanted)).Relation is HistoryRelation.Forked or HistoryRelation.Same;
    }

    /// <summary>True if the branches prove that one snapshot has all writes of another. Only then may the other be deleted.</summary>
    public bool Contains(SnapshotPlace holder, SnapshotPlace wanted)
    {
        if (holder.Snapshot == wanted.Snapshot) return true;
        return HistoryOf(holder).Compare(HistoryOf(wanted)).Relation == HistoryRelation.Behind;
    }

    /// <summary>Finds the moment up to which a snapshot has all writes of the present data. Returns null if none is known.</summary>
    public SnapshotId? FindLastShared(SnapshotPlace place)
    {
        if (IsDisplaced(place.Snapshot)) return null;
        HistoryComparison comparison = CompareWithPresent(place);
        if (comparison.Relation == HistoryRelation.Unknown) return Earlier(place.Snapshot, _trunk[0].Base?.Snapshot);

        VolumeBranch[] own = AncestorsOf(place.Branch);
        if (comparison.IsContained) return IsRepetition(place) ? own.LastOrDefault()?.Base?.Snapshot : place.Snapshot;
        IEnumerable<SnapshotId?> forks = _trunk.Concat(own).Select(branch => branch.Base?.Snapshot);
        return forks.Where(fork => fork is not null && fork.Number == comparison.Shared).MinBy(fork => fork!.UnixSeconds);
    }

    /// <summary>True if a node's snapshot may be the only copy of writes that no user and no failover has given up.</summary>
    public bool IsStray(string node, SnapshotId snapshot, long? label)
    {
        if (label is null || _record.Branches.Count == 0 || IsOlderThanBranches(snapshot)) return false;
        if (IsDisplaced(snapshot) || WasRepeatedInAbsence(node, snapshot)) return true;
        SnapshotPlace place = Locate(snapshot, label);
        if (!IsForked(place)) return false;

        // Queens of another history have admitted this mount, so no failover of this record has named its writes.
        bool listsAllMounts = _branches.Length < StandbyLimits.Branches;
        if (listsAllMounts && place.Branch == label && !Lists(place.Branch)) return true;

        // A primary keeps its former writable copy, which has all writes of its snapshots. If a later epoch has
        // begun with those writes, the node may have deleted that copy, or lost it by going back.
        bool isOwn = _branches.Any(branch => branch.Node == node && branch.Epoch == snapshot.Epoch);
        bool isInKeptCopy = isOwn && !WasHandedOver(place);
        return !isInKeptCopy && !IsUndone(place);
    }

    /// <summary>True if the present data descends from another snapshot with the same number. The branches cannot show that.</summary>
    internal bool IsDisplaced(SnapshotId snapshot)
    {
        bool PrecedesRepetition(VolumeBranch branch) => branch.RepeatsFrom is { } first && snapshot.IsRepeatedBy(first);
        bool IsRivalOfBase(VolumeBranch branch) => branch.Base?.Snapshot.IsRivalOf(snapshot) == true;

        return _trunk.Any(PrecedesRepetition) || _trunk.Any(IsRivalOfBase);
    }

    /// <summary>True if a retired standby has a snapshot whose number the primary has given out again.</summary>
    internal bool WasRepeatedInAbsence(string node, SnapshotId snapshot) =>
        _record.Retired.Contains(node) && _record.MissedByRetired?.Any(snapshot.IsRepeatedBy) == true;

    /// <summary>Returns the branches with a note that the primary repeats numbers. Returns null if each branch has such a note.</summary>
    internal IReadOnlyList<VolumeBranch>? WithRepetition(SnapshotId first)
    {
        // The note holds for the whole trunk, so any of its branches can carry it.
        VolumeBranch? free = _trunk.LastOrDefault(branch => branch.RepeatsFrom is null);
        return free is null ? null : [.. _branches.Select(branch => branch == free ? branch with { RepeatsFrom = first } : branch)];
    }

    /// <summary>
    /// True if a snapshot of the primary is an ancestor of the present data, or was one until a user's
    /// rollback. The time of any other snapshot says nothing about what the application had then.
    /// </summary>
    public bool WasPresentData(SnapshotId snapshot, long? label)
    {
        if (snapshot.Epoch < _record.Origin) return false;
        SnapshotPlace place = Locate(snapshot, label);
        if (!IsForked(place) || IsUndone(place)) return true;

        // An earlier release notes a rollback only as an undo point.
        IEnumerable<SnapshotId> ends = _record.UndoPoints.Where(point => !RolloutWatch.IsOfRollout(point)).Select(point => point.Snapshot);
        return ends.Any(end => end.Epoch == snapshot.Epoch && end.Number >= snapshot.Number);
    }

    /// <summary>Returns the branches of the record with a new present one. Branches without a descendant are forgotten first.</summary>
    public IReadOnlyList<VolumeBranch> With(VolumeBranch next)
    {
        Invariant.Check(!Lists(next.Id));
        List<VolumeBranch> branches = [.. _branches, next];
        if (branches.Count <= StandbyLimits.Branches) return branches;

        IEnumerable<SnapshotPlace?> tips = branches.Select(branch => branch.Undone).Append(next.Base);
        HashSet<VolumeBranch> needed = [.. tips.OfType<SnapshotPlace>().SelectMany(tip => AncestorsOf(tip.Branch))];
        branches.Remove(_branches.FirstOrDefault(branch => branch.IsMount && !needed.Contains(branch)) ?? _branches[0]);
        return branches;
    }

    private static long StartOf(VolumeBranch branch) => branch.Base?.Snapshot.Number ?? 0;

    private static SnapshotId Earlier(SnapshotId one, SnapshotId? other) => other?.UnixSeconds < one.UnixSeconds ? other : one;

    private static BranchHistory HistoryOf(VolumeBranch[] ancestors, long branch, long end)
    {
        // Of a branch that the record has forgotten, only the last position is known.
        if (ancestors.Length == 0) return new BranchHistory([new HistoryBranch((ulong)branch, end)], end);
        IEnumerable<HistoryBranch> listed = ancestors.Select(one => new HistoryBranch((ulong)one.Id, StartOf(one)));
        if (ancestors[0].Base is { } root) listed = listed.Prepend(new HistoryBranch((ulong)root.Branch, root.Snapshot.Number));
        return new BranchHistory([.. listed], Math.Max(end, StartOf(ancestors[^1])));
    }

    private BranchHistory HistoryOf(SnapshotPlace place) => HistoryOf(AncestorsOf(place.Branch), place.Branch, place.Snapshot.Number);

    /// <summary>
    /// The result is unknown only for a snapshot from before the listed branches. A later one counts as
    /// forked, because a record that went back has forgotten branches that the present data may lack.
    /// </summary>
    private HistoryComparison CompareWithPresent(SnapshotPlace place)
    {
        HistoryComparison comparison = HistoryOf(_trunk, Present.Id, long.MaxValue).Compare(HistoryOf(place));
        bool isUnproven = comparison.Relation == HistoryRelation.Unknown && !IsOlderThanBranches(place.Snapshot);
        return isUnproven ? new HistoryComparison(HistoryRelation.Forked, Shared: null) : comparison;
    }

    /// <summary>The listed branches that lead to a branch, with that branch. The oldest comes first.</summary>
    private VolumeBranch[] AncestorsOf(long id)
    {
        List<VolumeBranch> found = [];
        long? wanted = id;
        long end = long.MaxValue;
        for (int index = _branches.Length - 1; index >= 0; index--)
        {
            VolumeBranch branch = _branches[index];
            if (branch.Id != wanted || StartOf(branch) > end) continue;
            found.Insert(0, branch);
            (wanted, end) = (branch.Base?.Branch, StartOf(branch));
        }
        return [.. found];
    }

    /// <summary>
    /// True if a later epoch may have begun with the writes of a snapshot. Within one epoch the numbers
    /// decide, because the record may have forgotten the mounts between the two snapshots.
    /// </summary>
    private bool WasHandedOver(SnapshotPlace place)
    {
        SnapshotId snapshot = place.Snapshot;
        bool IsLaterInEpoch(SnapshotPlace start) => start.Snapshot.Epoch == snapshot.Epoch && start.Snapshot.Number >= snapshot.Number;

        IEnumerable<SnapshotPlace?> starts = _branches.Where(branch => branch.Epoch > snapshot.Epoch).Select(branch => branch.Base);
        return starts.OfType<SnapshotPlace>().Any(start => IsLaterInEpoch(start) || Contains(start, place));
    }

    private bool IsUndone(SnapshotPlace place) => _branches.Any(branch => branch.Undone is { } undone && Contains(undone, place));

    private bool IsOlderThanBranches(SnapshotId snapshot) =>
        snapshot.Epoch < _record.Origin || snapshot.Order.CompareTo((_branches[0].Epoch, StartOf(_branches[0]))) <= 0;

    /// <summary>True if a later position of its branch has an earlier time, as after a resume with an older memory.</summary>
    internal bool IsRepetition(SnapshotPlace place)
    {
        IEnumerable<SnapshotPlace?> known = _trunk.Select(branch => branch.Base).Append(_record.Reached);
        return known.Any(other => other?.Branch == place.Branch
            && other.Snapshot.Number >= place.Snapshot.Number
            && other.Snapshot.UnixSeconds < place.Snapshot.UnixSeconds);
    }
}
