namespace Hive.Standby;

/// <summary>Decides which snapshots a node keeps. Ages count from the newest snapshot, so an idle volume never changes.</summary>
public static class SnapshotRetention
{
    private const int Hour = 3600;

    /// <summary>Finds a snapshot to delete. Returns null if all stay.</summary>
    /// <param name="strays">See <see cref="VolumeHistory.IsStray"/>. They stay.</param>
    public static SnapshotId? FindSurplus(StandbyRecord record, ReplicaFacts state, params SnapshotId[] strays)
    {
        // Of the data that a backup has replaced, only the last snapshot stays.
        SnapshotId[] replaced = [.. state.Snapshots.Where(snapshot => snapshot.Epoch < record.Origin)];
        if (replaced.Length > 1) return replaced[0];

        SnapshotId[] all = [.. state.Snapshots.Where(snapshot => snapshot.Epoch >= record.Origin)];
        SnapshotId[] optional = [.. all.SkipLast(1).Except(strays).Where(snapshot => !IsNeeded(snapshot, record, state))];
        SnapshotId[] marked = [.. Marked(record), .. state.MarkedByPartners];
        HashSet<SnapshotId> wanted =
        [
            .. all.TakeLast(StandbyLimits.RecentSnapshots),
            .. Hourly(all),
            .. PossibleRivals(record, state),
            .. all.Where(snapshot => marked.Any(snapshot.SharesMomentWith)),
        ];

        // A partner that cannot be read now may have any of these moments as its last.
        bool awaitsPartner = IsStandbyWithPartners(record, state) && state.Common is null;
        SnapshotId? unwanted = awaitsPartner ? null : optional.FirstOrDefault(snapshot => !wanted.Contains(snapshot));
        if (unwanted is not null || !state.IsShortOfRoom) return unwanted;

        // After a rollback, only the final snapshot has the later writes.
        bool UndoesRollback(SnapshotId snapshot) =>
            record.UndoPoints.Any(point => point.Snapshot == snapshot && !RolloutWatch.IsOfRollout(point));
        return optional.OrderBy(UndoesRollback).FirstOrDefault();
    }

    /// <summary>The snapshots to which a user may return.</summary>
    public static IEnumerable<SnapshotId> Marked(StandbyRecord record)
    {
        SnapshotId?[] pending = [record.Prepared?.Snapshot, record.PendingRollback?.Goal, record.Change?.Snapshot];
        return record.UndoPoints.Select(point => point.Snapshot).Concat(pending.OfType<SnapshotId>());
    }

    /// <summary>
    /// The primary's snapshots whose numbers the standby may know with other writes. If the machine has
    /// resumed with an older memory, only they show that it went back.
    /// </summary>
    private static IEnumerable<SnapshotId> PossibleRivals(StandbyRecord record, ReplicaFacts state)
    {
        if (state.LinkedEpoch != record.Epoch) return [];
        SnapshotId[] own = [.. state.Snapshots.Where(snapshot => snapshot.Epoch == record.Epoch)];
        SnapshotId? confirmed = state.Delivered ?? record.Protected?.Snapshot;
        SnapshotId[] unconfirmed = [.. own.Where(snapshot => snapshot.Number > confirmed?.Number)];

        SnapshotId?[] known = [state.Ahead, record.Reached?.Snapshot];
        IEnumerable<SnapshotId> rivals = own.Where(snapshot => known.OfType<SnapshotId>().Any(snapshot.IsRivalOf));
        const int Kept = StandbyLimits.UnconfirmedSnapshots;
        return [.. unconfirmed.Take(Kept), .. unconfirmed.TakeLast(Kept), .. rivals];
    }

    private static bool IsStandbyWithPartners(StandbyRecord record, ReplicaFacts state) =>
        record.Partners.Count > 0 && state.LinkedEpoch is null;

    /// <summary>True if the leader may have chosen the snapshot for a failover, by a report that is some seconds old.</summary>
    private static bool MayBePromoted(SnapshotId snapshot, ReplicaFacts state)
    {
        if (state.Common is not { } common) return false;
        IEnumerable<SnapshotId> untilCommon = state.Snapshots.TakeWhile(one => one != common).Append(common);
        return untilCommon.TakeLast(StandbyLimits.PromotableSnapshots).Contains(snapshot);
    }

    private static bool IsNeeded(SnapshotId snapshot, StandbyRecord record, ReplicaFacts state)
    {
        if (snapshot == state.Delivered || snapshot == record.Change?.Snapshot || state.InUse.Contains(snapshot)) return true;

        // After a restart of the primary's drone, only the record knows from where an absent standby catches up.
        bool awaitsStandby = record.LateSince is not null && state.LinkedEpoch == record.Epoch;
        if (awaitsStandby && state.Delivered is null && snapshot == record.Protected?.Snapshot) return true;
        if (IsStandbyWithPartners(record, state) && MayBePromoted(snapshot, state)) return true;
        if (state.Copies.Any(copy => copy.SameAs == snapshot)) return true;

        // Until both nodes have a snapshot of this epoch, its base is what they have in common.
        bool isUnconfirmed = state.LinkedEpoch == record.Epoch && state.Delivered is null && record.Protected is null;
        bool isShared = record.HasCopy && state.Snapshots[^1].Epoch == record.Epoch && !isUnconfirmed;
        return snapshot == record.Base && !isShared;
    }

    /// <summary>The last snapshot of each hour. It stays for a day after the next one, because it was the state until then.</summary>
    private static IEnumerable<SnapshotId> Hourly(SnapshotId[] all) => all
        .Zip(all.Skip(1))
        .Where(pair => pair.First.UnixSeconds / Hour != pair.Second.UnixSeconds / Hour)
        .Where(pair => all[^1].UnixSeconds - pair.Second.UnixSeconds < StandbyLimits.HourlySnapshots * Hour)
        .Select(pair => pair.First)
        .TakeLast(StandbyLimits.HourlySnapshots);
}
