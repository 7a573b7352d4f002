namespace Hive.Standby;

/// <summary>The timers of one volume, in seconds of log time. They live in the leader's memory, so most transfers write no entry.</summary>
public sealed class LagWatch
{
    private StandbyRecord? _watched;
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

    /// <summary>When the standby was last cordoned or shut down. Null if that was not seen.</summary>
    internal long? InMaintenanceAt { get; private set; }

    /// <summary>When the standby last had room for the pods.</summary>
    internal long RoomAt { get; private set; }

    /// <summary>When the candidate last answered, took transfers, and could take the pods.</summary>
    internal long CandidateWellAt { get; private set; }

    internal void Observe(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        RestartForNewRoles(record, group.Now);
        ObservePositions(volume, group);
        if (volume.CurrentPrimaryReport?.LagSeconds is { } lag) CountedFrom = ProtectedAt = group.Now - lag;
        else if (FindAgeOfCopy(volume, group) is { } age) ProtectedAt = Math.Min(ProtectedAt, group.Now - age);
        if (volume.ReportOf(record.Standby) is not null) HeardAt = group.Now;

        bool IsWell(string? node, string? transferProblem)
        {
            bool answers = volume.ReportOf(node) is { IsBroken: false, HasFolder: false };
            return answers && !volume.IsDamagedOn(node) && transferProblem is null && group.Takes(node);
        }

        if (IsWell(record.Standby, volume.LastPrimaryReport?.TransferProblem)) WellAt = group.Now;
        if (IsWell(record.Candidate, volume.LastPrimaryReport?.CandidateProblem)) CandidateWellAt = group.Now;
        if (record.Standby is null || group.NodeOf(record.Standby).Lack is null) RoomAt = group.Now;
        if (record.Standby is not null && group.NodeOf(record.Standby).IsInMaintenance) InMaintenanceAt = group.Now;
    }

    private void RestartForNewRoles(StandbyRecord record, long now)
    {
        StandbyRecord? before = _watched;
        _watched = record;
        bool isSameEpoch = before?.Epoch == record.Epoch;
        if (!isSameEpoch || before!.Candidate != record.Candidate) CandidateWellAt = now;
        if (isSameEpoch && before!.Standby == record.Standby) return;

        // A candidate takes over the copy's age, because it has all that the former standby had confirmed.
        bool inheritsCopy = isSameEpoch && record.HasCopy;
        if (!inheritsCopy) CountedFrom = ProtectedAt = record.LateSince ?? now;
        WellAt = HeardAt = RoomAt = now;
        InMaintenanceAt = null;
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
