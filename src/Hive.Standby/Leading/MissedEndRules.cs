namespace Hive.Standby;

/// <summary>Decides about the copy on a node that was away when its volume left the class. See <see cref="MissedEnds"/>.</summary>
public static class MissedEndRules
{
    /// <summary>
    /// True if the volume's own node still has the data with which the class ended. Only then may a former
    /// copy go. A replaced disk has lost its record, so files that were loaded onto it do not count.
    /// </summary>
    /// <param name="home">The report of the volume's own node. Null if that node knows nothing of the volume.</param>
    public static bool HasData(StandbyRecord ended, ReplicaReport? home)
    {
        Invariant.Check(ended.IsEnded);
        if (home is not { Record: { } known, IsLost: false }) return false;
        return known.Serial >= ended.Serial && (home.HasFolder || home.HasImage);
    }

    /// <summary>
    /// True while the leader must repeat the ended record to the node that was away. False once that node
    /// has removed its copy, has failed to, or has a newer record.
    /// </summary>
    /// <param name="report">Null if the node has not answered.</param>
    public static bool IsPending(StandbyRecord ended, ReplicaReport? report)
    {
        Invariant.Check(ended.IsEnded);
        if (report is null) return true;

        // A node with a newer record has had a role since, which the queens have forgotten.
        if (report.Record?.Serial > ended.Serial) return false;
        return report.Record?.Serial != ended.Serial || PrimaryPlanner.IsRemovingImage(report);
    }
}
