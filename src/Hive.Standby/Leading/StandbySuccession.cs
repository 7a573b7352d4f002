namespace Hive.Standby;

/// <summary>
/// Replaces the standby of a group without a gap. The next node is a candidate first, and the standby
/// gets its transfers until the candidate has all that the standby has confirmed.
/// </summary>
internal static class StandbySuccession
{
    /// <summary>Takes the next step that makes a node the standby. Returns null if the records stay as they are.</summary>
    public static StandbyRecord[]? Approach(VolumeGroup group, string node)
    {
        Invariant.Check(node != group.PrimaryNode.Name);
        bool hasCaughtUp = HasCaughtUp(group, node);

        // The volumes of a group keep one standby. So they all replace it at once, or none does.
        VolumeStanding[] others = [.. group.Volumes.Where(volume => volume.Record.Standby != node)];
        bool replacesAtOnce = others.All(volume => HasNoCopy(volume, group)) || others.Any(CannotFillCandidate);
        return group.TryEach(volume =>
        {
            StandbyRecord record = volume.Record;
            if (record.Standby == node) return DropCandidate(volume);
            if (record.Candidate == node && hasCaughtUp) return WithRoles(volume, standby: node, candidate: null);
            if (replacesAtOnce || record.Standby is null)
            {
                return WithRoles(volume, standby: node, candidate: null) with { HasCopy = false, LateSince = null };
            }
            return record.Candidate == node ? null : WithRoles(volume, record.Standby, candidate: node);
        });
    }

    /// <summary>Returns null if the volume has no candidate.</summary>
    public static StandbyRecord? DropCandidate(VolumeStanding volume) =>
        volume.Record.Candidate is null ? null : WithRoles(volume, volume.Record.Standby, candidate: null);

    /// <summary>True if a failover to the node would lose no more than one to the standby.</summary>
    private static bool HasCaughtUp(VolumeGroup group, string node)
    {
        if (group.MomentOn(node) is not { } snapshots) return false;
        return group.Volumes.Zip(snapshots).All(pair => HasConfirmedWrites(pair.First, node, pair.Second));
    }

    private static bool HasConfirmedWrites(VolumeStanding volume, string node, SnapshotId snapshot)
    {
        if (snapshot.Epoch != volume.Record.Epoch || !volume.IsCurrent(node, snapshot) || volume.IsDamagedOn(node)) return false;
        if (volume.Watch.Protected is not { } confirmed) return true;
        return !volume.History.Lacks(volume.Locate(node, snapshot), confirmed);
    }

    private static bool HasNoCopy(VolumeStanding volume, VolumeGroup group)
    {
        string? standby = volume.Record.Standby;
        bool isGone = !group.Nodes.Any(node => node.Name == standby);
        bool isEmpty = volume.ReportOf(standby) is { IsBroken: false, Snapshots: [] };
        return isGone || isEmpty;
    }

    /// <summary>A drone of release 0.3.0 stores the record without its candidate.</summary>
    private static bool CannotFillCandidate(VolumeStanding volume)
    {
        StandbyRecord record = volume.Record;
        if (volume.Mutant == StandbyMutant.StandbyIsRetiredAtOnce) return true;

        bool IgnoresCandidate(string? node) => volume.CurrentReportOf(node) is { Record.Candidate: null };
        return record.Candidate is not null && (IgnoresCandidate(record.Primary) || IgnoresCandidate(record.Candidate));
    }

    /// <summary>Retires each node that loses its role. It keeps its copy until the standby is current.</summary>
    private static StandbyRecord WithRoles(VolumeStanding volume, string? standby, string? candidate)
    {
        StandbyRecord record = volume.Record;
        IEnumerable<string> holders = record.Retired.Append(record.Standby).Append(record.Candidate).OfType<string>();
        string[] retired = [.. holders.Where(node => node != standby && node != candidate)];
        SnapshotId[]? missed = retired.Length == 0 ? null : ListMissed(volume);
        return record.Next() with { Standby = standby, Candidate = candidate, Retired = retired, MissedByRetired = missed };
    }

    /// <summary>The primary deletes these snapshots once the next standby has a copy, so the record keeps their names.</summary>
    private static SnapshotId[] ListMissed(VolumeStanding volume)
    {
        const int Kept = StandbyLimits.UnconfirmedSnapshots;
        StandbyRecord record = volume.Record;
        long confirmed = record.Protected?.Snapshot.Number ?? 0;
        IEnumerable<SnapshotId> unconfirmed = volume.SnapshotsOn(record.Primary)
            .Where(snapshot => snapshot.Epoch == record.Epoch && snapshot.Number > confirmed);

        // The record stays small: it has the names for the first retired standby, and for the last one.
        return [.. (record.MissedByRetired ?? []).Take(Kept).Union(unconfirmed.Take(Kept))];
    }
}
