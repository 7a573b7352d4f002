namespace Hive.Standby;

/// <summary>Chooses the standby of a group. The former one keeps its copy until the new one has caught up.</summary>
internal static class StandbyChoice
{
    /// <summary>Returns null if the standby stays.</summary>
    public static StandbyRecord[]? Replace(VolumeGroup group)
    {
        // Only a working primary can fill a new standby.
        if (group.HasSetback) return null;
        if (!group.Volumes.All(volume => volume.CurrentPrimaryReport is { IsServing: true } && volume.Record.Change is null)) return null;
        if (group.Target is not null && group.Target == group.Standby && HasFailedForLong(group))
        {
            return group.Each(volume => volume.Record with { Target = null });
        }
        if ((group.Target ?? Choose(group)) is not { } node) return null;
        return group.TryEach(volume => volume.Record.Standby == node ? null : WithStandby(volume, node));
    }

    private static bool HasFailedForLong(VolumeGroup group) =>
        group.Volumes.Any(volume => group.Now - volume.Watch.WellAt > StandbyLimits.ReplaceAfterSeconds);

    private static bool LacksRoomForLong(VolumeGroup group) =>
        group.Volumes.Any(volume => group.Now - volume.Watch.RoomAt > StandbyLimits.ReplaceAfterSeconds);

    private static string? Choose(VolumeGroup group)
    {
        string? present = group.Standby;
        bool isWorking = present is not null && group.NodeOf(present).Suits && !HasFailedForLong(group);
        if (isWorking && !LacksRoomForLong(group)) return null;

        // A copy on a node without room is better than none, but it replaces no working standby.
        bool IsCandidate(string node) => isWorking ? group.Fits(node) : group.Takes(node);
        return group.Nodes
            .Where(node => IsCandidate(node.Name) && node.Name != group.PrimaryNode.Name && node.Name != present)
            .OrderByDescending(node => group.Fits(node.Name))
            .ThenByDescending(node => group.Volumes.Count(volume => volume.Record.Standby == node.Name))

            // A node that has just failed as the standby gets its next turn after all others.
            .ThenBy(node => group.Volumes[0].Record.Retired.ToList().IndexOf(node.Name))
            .ThenByDescending(node => node.FreeBytes)
            .FirstOrDefault()?.Name;
    }

    private static StandbyRecord WithStandby(VolumeStanding volume, string node)
    {
        StandbyRecord record = volume.Record;
        Invariant.Check(node != record.Primary);
        string[] retired = [.. record.Retired.Append(record.Standby).OfType<string>().Where(other => other != node)];
        SnapshotId[]? missed = retired.Length == 0 ? null : ListMissed(volume);
        return record.Next() with { Standby = node, Retired = retired, MissedByRetired = missed, HasCopy = false, LateSince = null };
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
