namespace Hive.Standby;

/// <summary>Chooses the node that should be the standby of a group. <see cref="StandbySuccession"/> makes it so.</summary>
internal static class StandbyChoice
{
    /// <summary>Returns null if the records stay as they are.</summary>
    public static StandbyRecord[]? Advance(VolumeGroup group)
    {
        // Only a working primary can fill a new standby.
        if (group.HasSetback) return null;
        if (!group.Volumes.All(volume => volume.CurrentPrimaryReport is { IsServing: true } && volume.Record.Change is null)) return null;
        if (HasTargetFailed(group)) return group.Each(volume => volume.Record with { Target = null });

        string? wanted = group.Target ?? Choose(group);
        return wanted is null ? group.TryEach(StandbySuccession.DropCandidate) : StandbySuccession.Approach(group, wanted);
    }

    private static bool HasTargetFailed(VolumeGroup group)
    {
        if (group.Target is not { } target) return false;
        if (target == group.Standby) return SecondsSinceWell(group) > StandbyLimits.ReplaceAfterSeconds;
        return target == group.Candidate && HasCandidateFailed(group);
    }

    /// <summary>Returns null if the present standby should stay.</summary>
    private static string? Choose(VolumeGroup group)
    {
        string? present = group.Standby;
        bool isWorking = present is not null && group.NodeOf(present).Suits && SecondsSinceWell(group) <= PatienceWith(present, group);
        bool needsOther = !isWorking || LacksRoomForLong(group);

        // A standby that has returned catches up beside the candidate. The first one that is current stays.
        bool isCandidateNeeded = needsOther || !group.Volumes.All(IsStandbyCurrent);
        if (isCandidateNeeded && group.Candidate is { } candidate && !HasCandidateFailed(group)) return candidate;
        if (!needsOther) return null;

        // A copy on a node without room is better than none, but it replaces no working standby.
        bool IsEligible(string node) => isWorking ? group.Fits(node) : group.Takes(node);
        string?[] taken = [group.PrimaryNode.Name, present, group.Candidate];
        return group.Nodes
            .Where(node => IsEligible(node.Name) && !taken.Contains(node.Name))
            .OrderByDescending(node => group.Fits(node.Name))
            .ThenByDescending(node => group.Volumes.Count(volume => volume.Record.Standby == node.Name))

            // A node that has just failed gets its next turn after all others.
            .ThenBy(node => group.Volumes[0].Record.Retired.ToList().IndexOf(node.Name))
            .ThenByDescending(node => node.FreeBytes)
            .FirstOrDefault()?.Name;
    }

    /// <summary>Returns the seconds for which a standby may be unfit before another node gets a whole copy.</summary>
    private static int PatienceWith(string standby, VolumeGroup group)
    {
        if (group.Volumes[0].Mutant == StandbyMutant.RebootIsNotAwaited) return StandbyLimits.ReplaceAfterSeconds;

        // A drain of the primary waits for a node that takes the pods.
        if (group.NodeOf(standby).IsInMaintenance) return group.PrimaryNode.IsCordoned ? 0 : StandbyLimits.MaintenanceSeconds;

        // A node is ready a moment before it loses its taints and takes transfers again.
        bool hasJustReturned = group.Volumes.Any(volume => group.Now - volume.Watch.InMaintenanceAt <= StandbyLimits.ReplaceAfterSeconds);
        return hasJustReturned ? StandbyLimits.MaintenanceSeconds : StandbyLimits.ReplaceAfterSeconds;
    }

    private static bool IsStandbyCurrent(VolumeStanding volume) => volume.Record is { HasCopy: true, LateSince: null } && volume.IsCopySeen;

    private static long SecondsSinceWell(VolumeGroup group) => group.Volumes.Max(volume => group.Now - volume.Watch.WellAt);

    private static bool HasCandidateFailed(VolumeGroup group) => group.Volumes
        .Where(volume => volume.Record.Candidate is not null)
        .Any(volume => group.Now - volume.Watch.CandidateWellAt > StandbyLimits.ReplaceAfterSeconds);

    private static bool LacksRoomForLong(VolumeGroup group) =>
        group.Volumes.Any(volume => group.Now - volume.Watch.RoomAt > StandbyLimits.ReplaceAfterSeconds);
}
