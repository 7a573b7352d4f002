namespace Hive.Standby;

/// <summary>Takes all volumes of a group back to the moment that a user has chosen for one of them, or none.</summary>
internal static class RollbackRules
{
    /// <summary>Returns null if the records stay as they are.</summary>
    public static StandbyRecord[]? Advance(VolumeGroup group)
    {
        if (group.Volumes.FirstOrDefault(IsRollingBack)?.Record.Change?.Snapshot is not { } moment) return null;
        if (group.Volumes.Any(volume => volume.CurrentPrimaryReport is null)) return null;

        SnapshotId[]? goals = Moments.Find([.. group.Volumes.Select(volume => volume.CurrentPrimaryReport!.Snapshots)], moment);
        if (goals is null || !group.Volumes.All(CanRollBack)) return group.TryEach(Cancel);
        if (!group.Volumes.All(IsRollingBack)) return [.. group.Volumes.Zip(goals, Begin)];

        bool areSaved = group.Volumes.All(volume => volume.IsReleased && volume.CurrentPrimaryReport!.Current is not null);
        return areSaved ? [.. group.Volumes.Zip(goals, Finish)] : null;
    }

    /// <summary>Gives a pending rollback the leader's time, and lets it expire. Returns null for no change.</summary>
    public static StandbyRecord? AgePending(StandbyRecord record, long unixSeconds)
    {
        if (record.PendingRollback is not { } pending) return null;
        if (pending.UnixSeconds is null) return record with { PendingRollback = pending with { UnixSeconds = unixSeconds } };

        bool hasExpired = unixSeconds - pending.UnixSeconds > StandbyLimits.PendingRollbackSeconds;
        return hasExpired ? record.Next() with { PendingRollback = null } : null;
    }

    private static bool IsRollingBack(VolumeStanding volume) => volume.Record.Change?.Kind == StandbyChangeKind.Rollback;

    private static bool CanRollBack(VolumeStanding volume)
    {
        // The pods would wait for ever for the snapshot of the present files.
        bool failsToSave = volume.CurrentPrimaryReport is { Current: null, Problem: not null };
        if (volume.IsAiling || (volume.IsReleased && failsToSave)) return false;
        return volume.Record.IsSettled || IsRollingBack(volume);
    }

    private static StandbyRecord Begin(VolumeStanding volume, SnapshotId goal) =>
        volume.Record.Next() with { Change = new StandbyChange(StandbyChangeKind.Rollback, goal) };

    private static StandbyRecord Finish(VolumeStanding volume, SnapshotId goal) =>
        Epochs.AfterRollback(volume, goal, volume.CurrentPrimaryReport!.Current!);

    private static StandbyRecord? Cancel(VolumeStanding volume) =>
        IsRollingBack(volume) ? volume.Record.Next() with { Change = null } : null;
}
