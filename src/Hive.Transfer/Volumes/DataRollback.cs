using Hive.Objects;

namespace Hive.Transfer.Volumes;

/// <summary>Takes the files of a claim of the class <c>standby</c> back to a snapshot. The present files become a snapshot too.</summary>
internal sealed record DataRollback(StandbyClaim Claim, SnapshotId Goal)
{
    public string Command => CommandFor(Goal);

    /// <summary>For a revision, finds the snapshot from before the next rollout. For a time, finds the last one until then.</summary>
    public static SnapshotId? Choose(StandbyRecord record, IReadOnlyList<SnapshotId> snapshots, Moment moment)
    {
        if (moment.Time is { } time) return snapshots.LastOrDefault(snapshot => snapshot.UnixSeconds <= time.ToUnixTimeSeconds());
        UndoPoint? point = record.UndoPoints.FirstOrDefault(one => one.From <= moment.Revision && moment.Revision < one.Until);
        return snapshots.FirstOrDefault(snapshot => snapshot == point?.Snapshot);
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
        (StandbyRecord record, IReadOnlyList<SnapshotId> snapshots) = await ListAsync(claim);
        if (named is null || record.Change?.Snapshot != named) claim.DemandSettled(record);
        await claim.CheckPodsAsync();
        SnapshotId? goal = named is null ? Choose(record, snapshots, moment) : snapshots.FirstOrDefault(snapshot => snapshot == named);
        if (goal is not null) return new DataRollback(claim, goal);

        string list = ShellCommand.Cite($"hive volume snapshots {claim.Name} -n {claim.Namespace}");
        throw new VolumeFailure($"the claim {claim.Name} has no snapshot of that moment; {list} shows what it has. Nothing was changed");
    }

    public async Task RunAsync()
    {
        var change = new StandbyChange(StandbyChangeKind.Rollback, Snapshot: Goal);
        StandbyRecord before = await Claim.UpdateAsync(
            record => record.Change == change ? record : Claim.DemandSettled(record).Next() with { Change = change });
        StandbyRecord? after = await Claim.FollowAsync(record => record is null || (record.Change != change && record.IsStarted));
        if (after is not { Final: { } final } || after.Epoch == before.Epoch || after.Base != Goal)
        {
            throw new VolumeFailure($"the files of {Claim.Name} have not gone back, because its node has failed or lost the snapshot");
        }
        Claim.Reporter.Say($"{Claim.Name} has its files of {Goal.Taken}. To undo that: {CommandFor(final)}");
    }

    private string CommandFor(SnapshotId snapshot) =>
        $"{ShellCommand.Of($"hive volume rollback {Claim.Name} -n {Claim.Namespace} --to {snapshot.ToString()}")}";
}
