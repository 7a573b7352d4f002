namespace Hive.Standby;

/// <summary>
/// Finds the true record after a restore of an older state. Only a standby is promoted, and a primary
/// stores the name of its standby before it sends. So if neither knows a newer record, no other node took over.
/// </summary>
public static class RestoreRules
{
    /// <summary>True if a node has an image of a volume, or still acts on a role that it remembers.</summary>
    public static bool IsHolder(string node, ReplicaReport report)
    {
        bool isStandby = report.Record?.Standby == node;
        bool isPrimary = report.Record is { IsEnded: false } record && record.Primary == node;
        return report.HasImage || isStandby || isPrimary;
    }

    /// <summary>
    /// Adds the nodes that have a copy which the record has forgotten. They are then asked like the
    /// others: a newer record of theirs holds, and writes that only they have are kept and named.
    /// </summary>
    /// <returns>Null if the record names all holders.</returns>
    public static StandbyRecord? Recall(StandbyRecord record, IEnumerable<string> holders)
    {
        string[] forgotten = [.. holders.Except(record.Nodes).Order(StringComparer.Ordinal)];

        // The serial stays, so that this record does not pass one that such a node remembers.
        return forgotten.Length == 0 ? null : record with { Retired = [.. record.Retired, .. forgotten] };
    }

    /// <summary>Returns null if the record stays as it is.</summary>
    internal static StandbyRecord? Confirm(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        StandbyRecord? newest = volume.Reports.Values.Select(report => report.Record).MaxBy(known => known?.Serial);
        if (newest?.Serial > record.Serial)
        {
            // The node may remember an earlier time in which the volume had this class.
            bool isUnrelated = !record.IsUnconfirmed && newest.Origin != record.Origin;
            return isUnrelated ? record with { Serial = newest.Serial + 1 } : Adopt(newest, volume, group);
        }
        if (!record.IsUnconfirmed) return null;
        if (!IsProvenOrAccepted(volume) || FindNodeWithOldPod(volume) is not null) return null;

        // The class ended with a plain folder on the primary. If that node has an image again, it went back to before the change.
        bool hasLostItsEnd = record.IsEnded && volume.LastPrimaryReport is { HasImage: true, HasFolder: false, IsBroken: false };
        if (hasLostItsEnd) record = record with { IsEnded = false, Change = null };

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

    /// <summary>True if the record's nodes have shown it to be the newest, or a user has accepted it without them.</summary>
    internal static bool IsProvenOrAccepted(VolumeStanding volume) =>
        volume.Record.Accepted is not null || FindMissingWitness(volume) is null;

    /// <summary>Finds a node whose pod has started under the older record, and still runs. Returns null if there is none.</summary>
    internal static string? FindNodeWithOldPod(VolumeStanding volume) =>
        volume.Record.Nodes.FirstOrDefault(node => node != volume.Record.Primary && volume.ReportOf(node) is { IsHeld: true });

    /// <summary>Finds a node that does not answer, or has lost its record with its disk. Returns null if there is none.</summary>
    internal static string? FindMissingWitness(VolumeStanding volume) =>
        volume.Record.Nodes.Except(volume.Record.Retired).FirstOrDefault(node => volume.ReportOf(node)?.Record is null);

    private static StandbyRecord Adopt(StandbyRecord newer, VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord adopted = newer with { IsUnconfirmed = true, Accepted = null };

        // A pod may be running on the primary of the older record.
        adopted = Recall(adopted, [volume.Record.Primary]) ?? adopted;
        StandbyFailover? failover = FindUnnamedWrites(newer, volume, group);
        return failover is null ? adopted : adopted with { LastFailover = failover, LacksKeptFiles = false };
    }

    /// <summary>
    /// A primary that went back with the queens may have taken writes under the older record. Returns
    /// the failover that names them, or null if there are none or the newer record names them already.
    /// </summary>
    private static StandbyFailover? FindUnnamedWrites(StandbyRecord newer, VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord older = volume.Record;
        bool hasServed = !older.IsUnconfirmed && volume.CurrentPrimaryReport is { IsServing: true };
        bool isNamed = newer.LastFailover is { } known && (known.From, known.Epoch) == (older.Primary, older.Epoch);
        if (!hasServed || isNamed || newer.Primary == older.Primary) return null;

        SnapshotId? shared = volume.PrimaryTip is { } tip ? new VolumeHistory(newer).FindLastShared(tip) : null;
        return new StandbyFailover(older.Primary, older.Epoch, shared ?? new SnapshotId(newer.Origin, 0, 0), group.UnixSeconds);
    }
}
