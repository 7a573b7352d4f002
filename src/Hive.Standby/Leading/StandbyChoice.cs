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
        return group.TryEach(volume => volume.Record.Standby == node ? null : WithStandby(volume.Record, node));
    }

    private static bool HasFailedForLong(VolumeGroup group) =>
        group.Volumes.Any(volume => group.Now - volume.Watch.WellAt > StandbyLimits.ReplaceAfterSeconds);

    private static string? Choose(VolumeGroup group)
    {
        string? present = group.Standby;
        if (present is not null && group.NodeOf(present).Suits && !HasFailedForLong(group)) return null;
        return group.Nodes
            .Where(node => node is { Suits: true, IsOpen: true } && node.Name != group.PrimaryNode.Name && node.Name != present)
            .OrderByDescending(node => group.Volumes.Count(volume => volume.Record.Standby == node.Name))

            // A node that has just failed as the standby gets its next turn after all others.
            .ThenBy(node => group.Volumes[0].Record.Retired.ToList().IndexOf(node.Name))
            .ThenByDescending(node => node.FreeBytes)
            .FirstOrDefault()?.Name;
    }

    private static StandbyRecord WithStandby(StandbyRecord record, string node)
    {
        Invariant.Check(node != record.Primary);
        string[] retired = [.. record.Retired.Append(record.Standby).OfType<string>().Where(other => other != node)];
        return record.Next() with { Standby = node, Retired = retired, HasCopy = false, LateSince = null };
    }
}
