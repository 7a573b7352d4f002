namespace Hive.Standby;

/// <summary>The leader's decisions about a group of volumes.</summary>
public static class PrimaryPlanner
{
    /// <summary>
    /// Returns the next record of each volume, or null if none changes. The caller writes all or none
    /// of them, and only if the records and the primary's session are unchanged.
    /// </summary>
    public static StandbyRecord[]? Plan(VolumeGroup group)
    {
        Invariant.Check(group.Volumes.Count > 0);
        foreach (VolumeStanding volume in group.Volumes) volume.Watch.Observe(volume, group);

        return Decide(group) ?? group.TryEach(volume => ProblemRules.Update(volume, group));
    }

    /// <summary>True if the volume is a plain folder again, and its record can go.</summary>
    public static bool IsFinished(VolumeStanding volume)
    {
        if (!volume.Record.IsEnded || volume.Record.IsUnconfirmed) return false;
        bool hasPrimaryFollowed = volume.CurrentPrimaryReport is { IsBroken: false };
        return hasPrimaryFollowed && !volume.Reports.Values.Any(IsRemovingImage);
    }

    /// <summary>The application does not wait for a node that fails to remove its image.</summary>
    private static bool IsRemovingImage(ReplicaReport report) => report.HasImage && !report.IsBroken && report.Problem is null;

    private static StandbyRecord[]? Decide(VolumeGroup group)
    {
        StandbyRecord[]? confirmed = RestoreRules.Confirm(group);
        if (confirmed is not null) return confirmed;

        bool awaitsWitness = group.Volumes.Any(volume => volume.Record.IsUnconfirmed);
        return awaitsWitness ? null : ApplyFirstRule(group);
    }

    /// <summary>The first rule that changes a record wins. The others get their turn in a later round.</summary>
    private static StandbyRecord[]? ApplyFirstRule(VolumeGroup group) =>
        FailoverRules.EndConsent(group)
        ?? HistoryRules.Advance(group)
        ?? PartnerRules.Update(group)
        ?? group.TryEach(volume => ProgressRules.Advance(volume, group))
        ?? RollbackRules.Advance(group)
        ?? FailoverRules.FailOver(group)
        ?? MoveRules.Advance(group)
        ?? StandbyChoice.Advance(group)
        ?? group.TryEach(volume => HistoryRules.Follow(volume, group));
}
