namespace Hive.Standby;

/// <summary>Matches the snapshots of partners. A database whose claims come from different moments may be damaged.</summary>
public static class Moments
{
    /// <summary>Finds the newest moment of which each volume has a snapshot. Returns those snapshots, or null.</summary>
    /// <param name="volumes">The snapshots of each volume. The oldest comes first.</param>
    public static SnapshotId[]? FindNewest(IReadOnlyList<IReadOnlyList<SnapshotId>> volumes) =>
        volumes[0].Reverse().Select(moment => Find(volumes, moment)).FirstOrDefault(found => found is not null);

    /// <summary>Finds each volume's snapshot of a moment. Returns null if one is missing.</summary>
    public static SnapshotId[]? Find(IReadOnlyList<IReadOnlyList<SnapshotId>> volumes, SnapshotId moment)
    {
        SnapshotId[] found = [.. volumes.Select(snapshots => snapshots.LastOrDefault(moment.SharesMomentWith)).OfType<SnapshotId>()];
        return found.Length == volumes.Count ? found : null;
    }
}
