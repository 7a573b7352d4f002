using Hive.Standby;

namespace Hive.Operations;

/// <summary>Chooses the snapshot to which the files of a claim of the class <c>standby</c> go back. It changes nothing.</summary>
public sealed record RollbackPlan(string Namespace, RollbackGoal Goal)
{
    /// <summary>The other claims of its pods. The leader takes them back to the same moment.</summary>
    public IReadOnlyList<string> Partners { get; init; } = [];

    /// <summary>Why the goal may not fit the restored objects, with the snapshot to take then. Null if there is no such doubt.</summary>
    public (string Reason, SnapshotId Other)? Doubt { get; init; }

    /// <summary>
    /// For a revision, finds the snapshot from before the next rollout. For a time, finds the last one
    /// until then in the volume's history.
    /// </summary>
    public static SnapshotId? Choose(StandbyRecord record, ReplicaReport primary, Moment moment)
    {
        if (moment.Time is { } time) return HistoryOf(record, primary).LastOrDefault(one => one.UnixSeconds <= time.ToUnixTimeSeconds());
        UndoPoint? point = record.UndoPoints.FirstOrDefault(one => one.From <= moment.Revision && moment.Revision < one.Until);
        return primary.Snapshots.FirstOrDefault(snapshot => snapshot == point?.Snapshot);
    }

    /// <inheritdoc cref="Doubt"/>
    public static (string Reason, SnapshotId Other)? FindDoubt(
        StandbyRecord record, IReadOnlyList<SnapshotId> snapshots, Moment moment, SnapshotId goal)
    {
        bool PrecedesRollout(SnapshotId snapshot) => record.UndoPoints.Any(point => point.Until > 0 && point.Snapshot == snapshot);

        if (moment.Time is null)
        {
            SnapshotId? earlier = snapshots.Where(snapshot => snapshot.Order.CompareTo(goal.Order) < 0).LastOrDefault(PrecedesRollout);
            return earlier is null ? null : ("if an earlier rollout, such as a Job, ran the migration, these files have it", earlier);
        }
        SnapshotId? next = snapshots.SkipWhile(snapshot => snapshot != goal).ElementAtOrDefault(1);
        if (next is null || !PrecedesRollout(goal)) return null;
        return ("these files are from before a rollout, so they may be older than the restored version", next);
    }

    public static IReadOnlyList<SnapshotId> ListSnapshots(Facts facts, BoundClaim bound) => ReportOf(facts, bound).Snapshots;

    /// <param name="named">If this is set, the moment does not count.</param>
    /// <exception cref="OperationRefusal">There is no such snapshot, or the claim cannot go back now.</exception>
    public static RollbackPlan Of(Facts facts, BoundClaim bound, Moment moment, SnapshotId? named)
    {
        string name = bound.Claim.Name;
        StandbyRecord record = bound.DemandStandby();
        bool isResumed = named is not null && record.Change?.Snapshot == named;
        if (!isResumed) bound.DemandSettled();
        bound.CheckPods(facts);
        ReplicaReport primary = ReportOf(facts, bound);
        if (primary is { Current: null, Problem: { } problem })
        {
            throw new OperationRefusal($"the present files of {name} cannot be saved: {problem}. Nothing was changed");
        }

        SnapshotId? goal = named ?? Choose(record, primary, moment);
        if (goal is null || !primary.Snapshots.Contains(goal)) throw NoSnapshot(bound.Claim, $"the claim {name}");

        BoundClaim[] partners = bound.FindPartners(facts);
        foreach (BoundClaim partner in partners)
        {
            partner.CheckPods(facts);
            bool sharesMoment = ListSnapshots(facts, partner).Any(goal.SharesMomentWith);
            if (!sharesMoment) throw NoSnapshot(partner.Claim, $"{partner.Claim.Name} shares a pod with {name}, and");
        }
        return new RollbackPlan(bound.Claim.Namespace, new RollbackGoal(name, goal, record.Epoch))
        {
            Partners = [.. partners.Select(partner => partner.Claim.Name)],
            Doubt = FindDoubt(record, HistoryOf(record, primary), moment, goal),
        };
    }

    /// <summary>After an interrupted rollback, the version before the last change may be the faulty one again.</summary>
    /// <returns>Null if no rollback is unfinished.</returns>
    public static string? FindUnfinished(BoundClaim bound)
    {
        if (bound.DemandStandby().PendingRollback is not { } pending) return null;
        string remedy = pending.DescribeRemedy(bound.Claim.Namespace, bound.Claim.Name);
        return $"an earlier rollback of {bound.Claim.Name} is unfinished, so --with-data needs --to. {remedy}";
    }

    private static ReplicaReport ReportOf(Facts facts, BoundClaim bound) =>
        facts.AskForReplica(bound.Folder, bound.DemandStandby().Primary).Replica ?? new ReplicaReport { Snapshots = [] };

    /// <summary>Leaves out the snapshots of branches that a failover or a restore has abandoned.</summary>
    private static SnapshotId[] HistoryOf(StandbyRecord record, ReplicaReport primary)
    {
        var history = new VolumeHistory(record);
        return [.. primary.Snapshots.Where(snapshot => history.WasPresentData(snapshot, primary.LabelOf(snapshot)))];
    }

    private static OperationRefusal NoSnapshot(PersistentVolumeClaim claim, string subject)
    {
        string list = ShellCommand.Cite($"hive volume snapshots {claim.Name} -n {claim.Namespace}");
        return new OperationRefusal($"{subject} has no snapshot of that moment; {list} shows what it has. Nothing was changed");
    }
}
