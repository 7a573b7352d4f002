namespace Hive.Standby;

/// <summary>Notes in a record what the drones have done. Each rule returns null if the record stays as it is.</summary>
internal static class ProgressRules
{
    public static StandbyRecord? Advance(VolumeStanding volume, VolumeGroup group)
    {
        if (volume.Record.IsEnded) return null;
        if (volume.Record.Change?.Kind == StandbyChangeKind.ToLocal) return End(volume);
        return Start(volume, group)
            ?? NoteCopy(volume, group)
            ?? NoteLag(volume, group)
            ?? NoteKeptFiles(volume)
            ?? ForgetRetired(volume)
            ?? RollbackRules.AgePending(volume.Record, group.UnixSeconds);
    }

    private static StandbyRecord? End(VolumeStanding volume)
    {
        if (volume.CurrentPrimaryReport is not { IsBroken: false } primary) return null;
        bool hasNoData = volume.Record is { IsStarted: false, Base: null } && !primary.HasImage;
        return primary.HasFolder || hasNoData ? volume.Record.Next() with { IsEnded = true } : null;
    }

    private static StandbyRecord? Start(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (volume.CurrentPrimaryReport is not { IsBroken: false } primary) return null;
        if (record.Setback is not null) return null;

        // The volume was lost, and a user has loaded other data.
        if (primary.HasFolder && (record.IsStarted || record.Base is not null)) return Epochs.FromFolder(record, record.Primary);
        if (record.IsStarted || !primary.IsServing) return null;
        bool wasLocal = record.Change?.Kind == StandbyChangeKind.FromLocal;
        StandbyRecord begun = WithPromotedBase(record, volume);
        StandbyRecord next = begun.Next() with { IsStarted = true, Change = wasLocal ? null : record.Change };
        return HistoryRules.WithMount(next, volume.Under(begun), group);
    }

    /// <summary>A new primary may have got a later snapshot since the failover, and has then begun with that one.</summary>
    private static StandbyRecord WithPromotedBase(StandbyRecord record, VolumeStanding volume)
    {
        SnapshotId? promoted = ReplicaPlanner.FindPromotable(record, volume.SnapshotsOn(record.Primary));
        if (promoted is null || promoted == record.Base) return record;
        SnapshotPlace start = volume.Locate(record.Primary, promoted);
        VolumeBranch Rebased(VolumeBranch branch) => branch.Id == record.Epoch ? branch with { Base = start } : branch;

        return record with { Base = promoted, Branches = [.. record.Branches.Select(Rebased)] };
    }

    private static StandbyRecord? NoteCopy(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (volume.CurrentReportOf(record.Standby) is not { IsBroken: false }) return null;
        if (record.HasCopy) return volume.IsCopySeen && !HasLostSnapshots(volume) ? null : record.Next() with { HasCopy = false };
        if (!volume.IsCopySeen || HasLostSnapshots(volume) || record.Setback is not null) return null;
        if (volume.CurrentPrimaryReport?.LagSeconds is not { } lag) return null;
        long? lateSince = lag > StandbyLimits.LateAfterSeconds ? volume.Watch.ProtectedAt : null;
        return WithLag(volume, group, lateSince) with { HasCopy = true };
    }

    /// <summary>An idle primary never sends its last snapshot again. A drone of an earlier release reports no other position.</summary>
    private static bool HasLostSnapshots(VolumeStanding volume) =>
        volume.CurrentPrimaryReport is { IsIdle: true, Current: { } sent }
        && volume.NewestOn(volume.Record.Standby)?.Order.CompareTo(sent.Order) < 0;

    private static StandbyRecord? NoteLag(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        long protectedAt = volume.Watch.ProtectedAt;
        bool hasStopped = record.Setback is not null && volume.IsReleased;
        if (!record.HasCopy || !group.PrimaryNode.MayWrite || hasStopped) return null;
        if (record.LateSince is not { } since)
        {
            bool isLate = group.Now - protectedAt > StandbyLimits.LateAfterSeconds;
            return isLate ? WithLag(volume, group, protectedAt) : null;
        }
        bool hasCaughtUp = volume.CurrentPrimaryReport?.LagSeconds <= StandbyLimits.LateAfterSeconds / 2;
        if (hasCaughtUp) return WithLag(volume, group, lateSince: null);

        // A slow standby still advances.
        return protectedAt - since > StandbyLimits.LateAfterSeconds ? WithLag(volume, group, protectedAt) : null;
    }

    /// <summary>The time holds only for a standby that still has the snapshot, so the record gets both.</summary>
    private static StandbyRecord WithLag(VolumeStanding volume, VolumeGroup group, long? lateSince) => volume.Record.Next() with
    {
        LateSince = lateSince,
        LateSinceUnixSeconds = group.UnixSeconds - (group.Now - lateSince),
        Protected = volume.Watch.Protected,
    };

    /// <summary>This comes before <see cref="ForgetRetired"/>, after which the former primary is not asked any more.</summary>
    private static StandbyRecord? NoteKeptFiles(VolumeStanding volume)
    {
        StandbyRecord record = volume.Record;
        if (record.LastFailover is not { } failover) return null;
        if (volume.CurrentReportOf(failover.From)?.OwnEpochs is not { } epochs) return null;
        StandbyRecord next = record with { LacksKeptFiles = !epochs.Contains(failover.Epoch) };
        return next == record ? null : next;
    }

    private static StandbyRecord? ForgetRetired(VolumeStanding volume)
    {
        StandbyRecord record = volume.Record;
        string[] left = [.. record.Retired.Where(node => volume.CurrentReportOf(node) is not { HasImage: false, IsBroken: false })];
        if (left.Length == record.Retired.Count) return null;
        return record.Next() with { Retired = left, MissedByRetired = left.Length == 0 ? null : record.MissedByRetired };
    }
}
