namespace Hive.Standby;

/// <summary>The ways in which a new epoch begins.</summary>
public static class Epochs
{
    /// <summary>The data is a plain folder on a node, such as a loaded backup.</summary>
    public static StandbyRecord FromFolder(StandbyRecord record, string node)
    {
        StandbyRecord next = Begin(record, node, start: null);
        return next with { Origin = next.Epoch, Branches = [], UndoPoints = [], PendingRollback = null };
    }

    /// <summary>The standby has all writes, and the two nodes exchange their roles.</summary>
    internal static StandbyRecord AfterMove(VolumeStanding volume, SnapshotId final)
    {
        StandbyRecord record = volume.Record;
        Invariant.Check(record.Standby is not null && final.Epoch == record.Epoch);
        return Begin(record, record.Standby, volume.Locate(record.Primary, final)) with { Final = final, HasCopy = true };
    }

    internal static StandbyRecord AfterFailover(VolumeStanding volume, string node, SnapshotId newest, long unixSeconds)
    {
        StandbyRecord record = volume.Record;
        Invariant.Check(node != record.Primary);
        SnapshotId backTo = volume.FindLastShared(node, newest) ?? new SnapshotId(record.Origin, 0, 0);
        var failover = new StandbyFailover(record.Primary, record.Epoch, backTo, unixSeconds, record.Setback);

        // A primary with a plain folder has gone back to before its image, so it has no files of this epoch either.
        bool lacksFiles = volume.CurrentPrimaryReport is { IsLost: true } or { HasFolder: true };
        StandbyRecord next = Begin(record, node, volume.Locate(node, newest));
        VolumeBranch begun = next.Branches[^1] with { RepeatsFrom = volume.FindFirstRepetition(node, newest) };
        return next with
        {
            Branches = [.. next.Branches.SkipLast(1), begun],
            LastFailover = failover,
            LacksKeptFiles = lacksFiles,

            // Without its partners in the record, the drone would promote a later snapshot than the common one.
            Partners = [.. record.Partners.Union(volume.WantedPartners).Order(StringComparer.Ordinal)],
        };
    }

    internal static StandbyRecord AfterRollback(VolumeStanding volume, SnapshotId goal, SnapshotId final)
    {
        StandbyRecord record = volume.Record;
        Invariant.Check(final.Epoch == record.Epoch);
        StandbyRecord next = Begin(record, record.Primary, volume.Locate(record.Primary, goal), volume.Locate(record.Primary, final));
        return RolloutWatch.Add(next with { Final = final, PendingRollback = null }, new UndoPoint(final, 0, 0));
    }

    private static StandbyRecord Begin(StandbyRecord record, string primary, SnapshotPlace? start, SnapshotPlace? undone = null)
    {
        StandbyRecord next = record.Next().WithoutConsent();
        var branch = new VolumeBranch(next.Serial, next.Serial, primary, start) { Undone = undone };
        string? standby = primary == record.Primary ? record.Standby : record.Primary;
        return next with
        {
            Epoch = next.Serial,
            Primary = primary,
            Standby = standby,
            Candidate = null,
            Retired = [.. record.Nodes.Where(node => node != primary && node != standby)],
            Branches = new VolumeHistory(record).With(branch),
            Base = start?.Snapshot,
            Reached = start,
            Protected = null,
            Setback = null,
            Final = null,
            IsStarted = false,
            HasCopy = false,
            LateSince = null,
            Change = null,
            Target = null,
            Problem = null,
            Prepared = null,
        };
    }
}
