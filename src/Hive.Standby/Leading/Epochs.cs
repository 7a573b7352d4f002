namespace Hive.Standby;

/// <summary>The ways in which a new epoch begins.</summary>
public static class Epochs
{
    /// <summary>The data is a plain folder on a node, such as a loaded backup.</summary>
    public static StandbyRecord FromFolder(StandbyRecord record, string node)
    {
        StandbyRecord next = Begin(record, node, start: null);
        return next with { Origin = next.Epoch, UndoPoints = [], PendingRollback = null };
    }

    /// <summary>The standby has all writes, and the two nodes exchange their roles.</summary>
    internal static StandbyRecord AfterMove(StandbyRecord record, SnapshotId final)
    {
        Invariant.Check(record.Standby is not null && final.Epoch == record.Epoch);
        return Begin(record, record.Standby, final) with { Final = final, HasCopy = true };
    }

    internal static StandbyRecord AfterFailover(StandbyRecord record, string node, SnapshotId newest, long unixSeconds)
    {
        Invariant.Check(node != record.Primary);
        return Begin(record, node, newest) with { LastFailover = new(record.Primary, record.Epoch, newest, unixSeconds) };
    }

    internal static StandbyRecord AfterRollback(StandbyRecord record, SnapshotId goal, SnapshotId final)
    {
        Invariant.Check(final.Epoch == record.Epoch);
        StandbyRecord next = Begin(record, record.Primary, goal) with { Final = final, PendingRollback = null };
        return RolloutWatch.Add(next, new UndoPoint(final, 0, 0));
    }

    private static StandbyRecord Begin(StandbyRecord record, string primary, SnapshotId? start)
    {
        StandbyRecord next = record.Next();
        string? standby = primary == record.Primary ? record.Standby : record.Primary;
        return next with
        {
            Epoch = next.Serial,
            Primary = primary,
            Standby = standby,
            Retired = [.. record.Nodes.Where(node => node != primary && node != standby)],
            Base = start,
            Final = null,
            IsStarted = false,
            HasCopy = false,
            LateSince = null,
            Change = null,
            Target = null,
            Accepted = null,
            Problem = null,
            Prepared = null,
        };
    }
}
