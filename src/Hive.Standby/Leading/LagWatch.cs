namespace Hive.Standby;

/// <summary>The timers of one volume, in seconds of log time. They live in the leader's memory, so most transfers write no entry.</summary>
public sealed class LagWatch
{
    private (long Epoch, string? Standby)? _watched;
    private (SnapshotPlace? Reached, SnapshotPlace? Protected)? _positions;

    /// <summary>The standby has all writes from before this time.</summary>
    internal long ProtectedAt { get; private set; }

    /// <summary>Like <see cref="ProtectedAt"/>, but only by log time and the lag that the primary has reported.</summary>
    internal long CountedFrom { get; private set; }

    /// <summary>The snapshot with which the standby got these writes.</summary>
    internal SnapshotPlace? Protected { get; private set; }

    /// <summary>The positions in the record have the writes from before this time. Null if that is unknown.</summary>
    internal long? NotedAt { get; private set; }

    /// <summary>When the standby last answered.</summary>
    internal long HeardAt { get; private set; }

    /// <summary>When the standby last answered, took transfers, and could take the pods.</summary>
    internal long WellAt { get; private set; }

    /// <summary>When the standby last had room for the pods.</summary>
    internal long RoomAt { get; private set; }

    internal void Observe(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (_watched != (record.Epoch, record.Standby))
        {
            _watched = (record.Epoch, record.Standby);
            CountedFrom = ProtectedAt = record.LateSince ?? group.Now;
            WellAt = HeardAt = RoomAt = group.Now;
        }
        ObservePositions(volume, group);
        if (volume.CurrentPrimaryReport?.LagSeconds is { } lag) CountedFrom = ProtectedAt = group.Now - lag;
        else if (FindAgeOfCopy(volume, group) is { } age) ProtectedAt = Math.Min(ProtectedAt, group.Now - age);
        if (volume.ReportOf(record.Standby) is not null) HeardAt = group.Now;

        bool answers = volume.ReportOf(record.Standby) is { IsBroken: false, HasFolder: false };
        bool receives = volume.LastPrimaryReport?.TransferProblem is null;
        if (answers && receives && group.Takes(record.Standby)) WellAt = group.Now;
        if (record.Standby is null || group.NodeOf(record.Standby).Lack is null) RoomAt = group.Now;
    }

    /// <summary>
    /// Finds the age of the confirmed snapshot, which bounds the lag. A drone that has restarted reports none,
    /// and each new leader would count from zero. Returns null unless the primary may have later writes.
    /// </summary>
    private long? FindAgeOfCopy(VolumeStanding volume, VolumeGroup group)
    {
        if (Protected?.Snapshot is not { } confirmed || volume.CurrentPrimaryReport is not { IsServing: true } primary) return null;
        return primary.Current == confirmed ? null : group.UnixSeconds - confirmed.UnixSeconds;
    }

    private void ObservePositions(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        bool keepsUp = record is { HasCopy: true, LateSince: null };
        bool areNew = _positions is { } known && known != (record.Reached, record.Protected);
        if (areNew) NotedAt = keepsUp ? ProtectedAt : group.Now;
        if (record.Reached?.Snapshot.Epoch != record.Epoch) NotedAt = null;
        _positions = (record.Reached, record.Protected);

        SnapshotPlace? reported = volume.CurrentPrimaryReport?.Protected is { } sent ? volume.Locate(record.Primary, sent) : null;
        SnapshotPlace?[] candidates = [record.Protected, Protected, reported];
        Protected = candidates
            .Where(place => place?.Snapshot.Epoch == record.Epoch && !volume.History.IsForked(place))
            .MaxBy(place => place!.Snapshot.Number);
    }
}
