namespace Hive.Standby;

/// <summary>
/// Finds the true record after a restore of an older state. Only a standby is promoted, and a primary
/// stores the name of its standby before it sends. So if neither knows a newer record, no other node took over.
/// </summary>
internal static class RestoreRules
{
    /// <summary>Returns null if the record stays as it is.</summary>
    public static StandbyRecord? Confirm(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        StandbyRecord? newest = volume.Reports.Values.Select(report => report.Record).MaxBy(known => known?.Serial);
        if (newest?.Serial > record.Serial)
        {
            // The node may remember an earlier time in which the volume had this class.
            bool isUnrelated = !record.IsUnconfirmed && newest.Origin != record.Origin;
            return isUnrelated ? record with { Serial = newest.Serial + 1 } : newest with { IsUnconfirmed = true, Accepted = null };
        }
        if (!record.IsUnconfirmed) return null;
        if (record.Accepted is null && FindMissingWitness(volume) is not null) return null;

        bool changesClass = record.Change?.Kind is StandbyChangeKind.FromLocal or StandbyChangeKind.ToLocal;
        return record with
        {
            Serial = Math.Max(record.Serial, group.UnixSeconds) + StandbyLimits.SerialGap,
            IsUnconfirmed = false,
            HasCopy = false,
            LateSince = null,
            Change = changesClass ? record.Change : null,
            Target = null,
            Problem = null,
            Prepared = null,

            // The restore may have loaded a backup of the volume.
            Reached = volume.LastPrimaryReport is { HasFolder: true } ? null : record.Reached,

            // The restored cluster counts these revisions a second time.
            PendingRollback = null,
            UndoPoints = [.. record.UndoPoints.Select(point => point with { From = 0, Until = 0 })],
        };
    }

    /// <summary>Finds a node that does not answer, or has lost its record with its disk. Returns null if there is none.</summary>
    public static string? FindMissingWitness(VolumeStanding volume) =>
        volume.Record.Nodes.Except(volume.Record.Retired).FirstOrDefault(node => volume.ReportOf(node)?.Record is null);
}
