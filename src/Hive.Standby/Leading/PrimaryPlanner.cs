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

        if (group.TryEach(volume => RestoreRules.Confirm(volume, group)) is { } confirmed) return confirmed;
        bool isKnown = group.Volumes.All(volume => !volume.Record.IsUnconfirmed);
        return (isKnown ? Decide(group) : null) ?? group.TryEach(volume => ProblemRules.Update(volume, group));
    }

    /// <summary>True if the volume is a plain folder again, and its record can go.</summary>
    public static bool IsFinished(VolumeStanding volume) =>
        volume.Record is { IsEnded: true, IsUnconfirmed: false }
        && volume.Primary is { IsBroken: false }
        && volume.Reports.Values.All(report => !report.HasImage || report.IsBroken || report.Problem is not null);

    private static StandbyRecord[]? Decide(VolumeGroup group) =>
        group.TryEach(volume => ProgressRules.Advance(volume, group))
        ?? FailoverRules.FailOver(group)
        ?? MoveRules.Advance(group)
        ?? StandbyChoice.Replace(group);
}
