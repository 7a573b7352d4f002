using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Transfer.Volumes;

/// <summary>Takes the files of a claim of the class <c>standby</c> back to a snapshot. The present files become a snapshot too.</summary>
internal sealed record DataRollback(StandbyClaim Claim, SnapshotId Goal)
{
    /// <summary>The leader usually notes a rollout within a second.</summary>
    private static readonly TimeSpan NoteTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The other claims of its pods. The leader takes them back to the same moment.</summary>
    public IReadOnlyList<string> Partners { get; init; } = [];

    /// <summary>Why the goal may not fit the restored objects, with the snapshot to take then. Null if there is no such doubt.</summary>
    public (string Reason, SnapshotId Other)? Doubt { get; init; }

    public bool IsDone { get; private set; }

    /// <summary>True while the leader has the order. It then carries that out without this command.</summary>
    private bool _isUnderWay;

    /// <summary>Tells a user what to do if <see cref="RunAsync"/> has not succeeded.</summary>
    public string DescribeUnfinished()
    {
        if (!_isUnderWay) return $"not restored. For its files alone: {CommandFor(Goal)}";
        string list = ShellCommand.Cite($"hive volume snapshots {Claim.Name} -n {Claim.Namespace}");
        return $"its rollback goes on, so do not repeat this command. {list} then has the snapshot that undoes it";
    }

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

    public static async Task<(StandbyRecord Record, IReadOnlyList<SnapshotId> Snapshots)> ListAsync(StandbyClaim claim)
    {
        StandbyRecord record = await claim.ReadRecordAsync();
        return (record, (await claim.AskAsync(record.Primary)).Report?.Snapshots ?? []);
    }

    /// <param name="named">If this is set, the moment does not count.</param>
    /// <exception cref="VolumeFailure">There is no such snapshot, or the claim cannot go back now.</exception>
    public static async Task<DataRollback> PlanAsync(StandbyClaim claim, Moment moment, SnapshotId? named = null)
    {
        if (moment.Revision is { } revision) await AwaitUndoPointAsync(claim, revision);
        StandbyRecord record = await claim.ReadRecordAsync();
        bool isResumed = named is not null && record.Change?.Snapshot == named;
        if (!isResumed) claim.DemandSettled(record);
        await claim.CheckPodsAsync();
        ReplicaReport primary = (await claim.AskAsync(record.Primary)).Report ?? new ReplicaReport { Snapshots = [] };
        if (primary is { Current: null, Problem: { } problem })
        {
            throw new VolumeFailure($"the present files of {claim.Name} cannot be saved: {problem}. Nothing was changed");
        }

        SnapshotId? goal = named ?? Choose(record, primary, moment);
        if (goal is null || !primary.Snapshots.Contains(goal)) throw NoSnapshot(claim, $"the claim {claim.Name}");

        StandbyClaim[] partners = await claim.FindPartnersAsync(record);
        foreach (StandbyClaim partner in partners)
        {
            await partner.CheckPodsAsync();
            (_, IReadOnlyList<SnapshotId> theirs) = await ListAsync(partner);
            if (!theirs.Any(goal.SharesMomentWith)) throw NoSnapshot(partner, $"{partner.Name} shares a pod with {claim.Name}, and");
        }
        return new DataRollback(claim, goal)
        {
            Partners = [.. partners.Select(partner => partner.Name)],
            Doubt = FindDoubt(record, HistoryOf(record, primary), moment, goal),
        };
    }

    /// <summary>After an interrupted rollback, the version before the last change may be the faulty one again.</summary>
    public static async Task DemandNonePendingAsync(StandbyClaim claim)
    {
        if ((await claim.ReadRecordAsync()).PendingRollback is not { } pending) return;
        string remedy = pending.DescribeRemedy(claim.Namespace, claim.Name);
        throw new VolumeFailure($"an earlier rollback of {claim.Name} is unfinished, so --with-data needs --to. {remedy}");
    }

    /// <summary>Records the goal, which also keeps its snapshot. The files do not change.</summary>
    public Task AnnounceAsync(Moment moment)
    {
        string to = moment.Time is { } time ? $"{time.UtcDateTime:O}" : $"{moment.Revision}";
        return Claim.UpdateAsync(record => Claim.DemandSettled(record).Next() with { PendingRollback = new(Goal, to) });
    }

    public async Task RunAsync()
    {
        var change = new StandbyChange(StandbyChangeKind.Rollback, Goal);
        StandbyRecord Request(StandbyRecord record) =>
            record.Change == change ? record : Claim.DemandSettled(record).Next() with { Change = change };
        bool IsOver(StandbyRecord? record) => record is null || (record.Change != change && record.IsStarted);

        StandbyRecord before = await Claim.UpdateAsync(Request);
        _isUnderWay = true;
        StandbyRecord? after = await Claim.CompleteChangeAsync(IsOver);
        _isUnderWay = false;

        bool beginsWithGoal = after?.Epoch != before.Epoch && after?.Base == Goal;
        if (!beginsWithGoal || after?.Final is not { } final)
        {
            throw new VolumeFailure($"the files of {Claim.Name} have not gone back, because its node has failed, "
                + "has lost the snapshot, or cannot save the present files");
        }
        IsDone = true;
        Claim.Reporter.Say($"{Claim.Name} has its files of {Goal.Taken}. To undo that: {CommandFor(final)}");
    }

    /// <summary>Leaves out the snapshots of branches that a failover or a restore has abandoned.</summary>
    private static SnapshotId[] HistoryOf(StandbyRecord record, ReplicaReport primary)
    {
        var history = new VolumeHistory(record);
        return [.. primary.Snapshots.Where(snapshot => history.WasPresentData(snapshot, primary.LabelOf(snapshot)))];
    }

    /// <summary>A script may undo a rollout before the leader has made its snapshot an undo point.</summary>
    private static Task AwaitUndoPointAsync(StandbyClaim claim, long revision)
    {
        long began = TimeProvider.System.GetTimestamp();
        async Task<bool> IsOverAsync()
        {
            bool isAwaited = (await claim.ReadRecordAsync()).Prepared?.Revision <= revision;
            return !isAwaited || TimeProvider.System.GetElapsedTime(began) > NoteTimeout;
        }

        return claim.Objects.UntilAsync(IsOverAsync, TimeSpan.MaxValue, "");
    }

    private static VolumeFailure NoSnapshot(StandbyClaim claim, string subject)
    {
        string list = ShellCommand.Cite($"hive volume snapshots {claim.Name} -n {claim.Namespace}");
        return new VolumeFailure($"{subject} has no snapshot of that moment; {list} shows what it has. Nothing was changed");
    }

    public string CommandFor(SnapshotId snapshot) =>
        $"{ShellCommand.Of($"hive volume rollback {Claim.Name} -n {Claim.Namespace} --to {snapshot.ToString()}")}";
}
