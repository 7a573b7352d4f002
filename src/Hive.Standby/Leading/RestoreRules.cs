namespace Hive.Standby;

/// <summary>
/// Finds the true record after a restore of an older state. Only a node with snapshots is promoted, and a primary
/// stores a node's name before it sends. So if none of these nodes knows a newer record, no other node took over.
/// </summary>
/// <remarks>
/// The higher serial wins. The serials of two histories can have one order for a volume, and another one
/// for its partner. The later epoch then wins for both.
/// </remarks>
public static class RestoreRules
{
    /// <summary>True if a node has an image of a volume, or still acts on a role that it remembers.</summary>
    public static bool IsHolder(string node, ReplicaReport report)
    {
        bool isStandby = report.Record?.SendsTo(node) == true;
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

    /// <summary>
    /// Returns null if the records stay as they are. The volumes of a group are confirmed together,
    /// because a node that one of them waits for may know newer records of all.
    /// </summary>
    internal static StandbyRecord[]? Confirm(VolumeGroup group)
    {
        StandbyRecord[]? adopted = group.TryEach(volume => FollowNewer(volume, group) ?? FollowPartner(volume, group));
        if (adopted is not null) return [.. KeepTogether(adopted, group).Select(record => record.WithoutConsent())];

        if (!IsProvenOrAccepted(group) || FindNodeWithOldPod(group) is not null) return null;
        return group.TryEach(volume => volume.Record.IsUnconfirmed ? Confirm(volume, group) : null);
    }

    /// <summary>True if the records' nodes have shown them to be the newest, or a user has accepted them without those nodes.</summary>
    internal static bool IsProvenOrAccepted(VolumeGroup group) => group.Accepted is not null || FindMissingWitness(group) is null;

    /// <summary>Finds a node whose pod has started under an older record, and still runs. Returns null if there is none.</summary>
    internal static string? FindNodeWithOldPod(VolumeGroup group) => FindInUnconfirmed(group, FindNodeWithOldPod);

    /// <summary>Finds a node that does not answer, or has lost its record with its disk. Returns null if there is none.</summary>
    internal static string? FindMissingWitness(VolumeGroup group) => FindInUnconfirmed(group, FindMissingWitness);

    private static string? FindInUnconfirmed(VolumeGroup group, Func<VolumeStanding, string?> find) =>
        group.Volumes.Where(volume => volume.Record.IsUnconfirmed).Select(find).FirstOrDefault(node => node is not null);

    private static string? FindNodeWithOldPod(VolumeStanding volume) =>
        volume.Record.Nodes.FirstOrDefault(node => node != volume.Record.Primary && volume.ReportOf(node) is { IsHeld: true });

    /// <summary>A silent node comes first, because the owner may be able to bring it back.</summary>
    private static string? FindMissingWitness(VolumeStanding volume)
    {
        string[] witnesses = [.. volume.Record.Nodes.Except(volume.Record.Retired)];
        string? silent = witnesses.FirstOrDefault(node => volume.ReportOf(node) is null);
        return silent ?? witnesses.FirstOrDefault(node => volume.ReportOf(node)?.Record is null);
    }

    /// <summary>Finds the newest record that a node remembers. Returns null if the queens' record is at least as new.</summary>
    private static StandbyRecord? FindNewer(VolumeStanding volume)
    {
        StandbyRecord? newest = volume.Reports.Values.Select(report => report.Record).MaxBy(known => known?.Serial);
        return newest?.Serial > volume.Record.Serial ? newest : null;
    }

    private static StandbyRecord? FollowNewer(VolumeStanding volume, VolumeGroup group)
    {
        if (FindNewer(volume) is not { } newer) return null;
        bool isOverruled = IsUnrelated(newer, volume) || LeavesPartnerBehind(newer, volume, group);
        return isOverruled ? volume.Record with { Serial = newer.Serial + 1 } : Adopt(newer, volume, group);
    }

    /// <summary>True if a node's record would take a volume to an earlier epoch, and a partner would stay in its own.</summary>
    private static bool LeavesPartnerBehind(StandbyRecord remembered, VolumeStanding volume, VolumeGroup group)
    {
        if (remembered.Epoch >= volume.Record.Epoch) return false;
        IEnumerable<VolumeStanding> partners = group.Volumes.Where(other => volume.Record.Partners.Contains(other.Name));
        return partners.Any(partner => FindNewer(partner)?.Primary != remembered.Primary);
    }

    /// <summary>True if a node's record is of an earlier time in which the volume had this class.</summary>
    private static bool IsUnrelated(StandbyRecord remembered, VolumeStanding volume)
    {
        if (volume.Record.IsUnconfirmed || remembered.Origin == volume.Record.Origin) return false;

        // A volume returns to this class from a plain folder. If its primary has only an image, the queens went back instead.
        bool hasOnlyImage = volume.LastPrimaryReport is { HasImage: true, HasFolder: false, Record.IsEnded: false };
        bool describesImage = volume.LastPrimaryReport?.Record?.Origin == remembered.Origin;
        return !(hasOnlyImage && describesImage);
    }

    /// <summary>Adopts a later epoch that a partner adopts in this round, although its serial is lower.</summary>
    private static StandbyRecord? FollowPartner(VolumeStanding volume, VolumeGroup group)
    {
        foreach (VolumeStanding partner in group.Volumes)
        {
            if (FindNewer(partner) is not { } theirs || IsUnrelated(theirs, partner)) continue;
            if (theirs.Epoch <= partner.Record.Epoch || !theirs.Partners.Contains(volume.Name)) continue;

            IEnumerable<StandbyRecord> remembered = volume.Reports.Values.Select(report => report.Record).OfType<StandbyRecord>();
            StandbyRecord? own = remembered
                .Where(record => record.Epoch > volume.Record.Epoch && record.Primary == theirs.Primary)
                .MaxBy(record => record.Serial);
            if (own is not null) return Adopt(own with { Serial = volume.Record.Serial + 1 }, volume, group);
        }
        return null;
    }

    /// <summary>
    /// Partners change their primary in one write, but a node with a full disk may have stored only one of
    /// their records. The other volumes then repeat the forgotten change, from the same moment.
    /// </summary>
    private static IEnumerable<StandbyRecord> KeepTogether(StandbyRecord[] adopted, VolumeGroup group)
    {
        bool HasMovedOn(StandbyRecord record, int at) =>
            record.Primary != group.PrimaryNode.Name && record.Epoch > group.Volumes[at].Record.Epoch;

        if (adopted.Where(HasMovedOn).FirstOrDefault() is not { Base: { } moment } moved) return adopted;
        return adopted.Zip(group.Volumes, (record, volume) =>
        {
            bool staysBehind = record.Primary == group.PrimaryNode.Name && moved.Partners.Contains(volume.Name);
            var standing = new VolumeStanding(volume.Name, record with { IsUnconfirmed = false }, volume.Reports, volume.Watch);
            SnapshotId? start = standing.SnapshotsOn(moved.Primary).LastOrDefault(moment.SharesMomentWith);
            if (!staysBehind || start is null) return record;
            return Epochs.AfterFailover(standing, moved.Primary, start, group.UnixSeconds) with { IsUnconfirmed = true };
        });
    }

    private static StandbyRecord Confirm(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;

        // The class ended with a plain folder on the primary. If that node has an image again, it went back to before the change.
        bool hasLostItsEnd = record.IsEnded && volume.LastPrimaryReport is { HasImage: true, HasFolder: false, IsBroken: false };
        if (hasLostItsEnd) record = record with { IsEnded = false, Change = null };

        bool changesClass = record.Change?.Kind is StandbyChangeKind.FromLocal or StandbyChangeKind.ToLocal;

        // The restore may have loaded a backup of the volume. A folder that is known to be a setback is no backup.
        bool mayHaveBackup = volume.LastPrimaryReport is { HasFolder: true } && record.Setback is null;
        return record with
        {
            Serial = Math.Max(record.Serial, group.UnixSeconds) + StandbyLimits.SerialGap,
            IsUnconfirmed = false,
            HasCopy = false,
            LateSince = null,
            Change = changesClass || IsRollbackHalfDone(record, group) ? record.Change : null,
            Target = null,
            Problem = null,
            Prepared = null,
            Reached = mayHaveBackup ? null : record.Reached,

            // The restored cluster counts these revisions a second time.
            PendingRollback = record.PendingRollback is { } pending ? pending with { To = "" } : null,
            UndoPoints = [.. record.UndoPoints.Select(point => point with { From = 0, Until = 0 })],
        };
    }

    /// <summary>True if a partner has gone back to the goal of this record's rollback. Their node has stored only that record.</summary>
    private static bool IsRollbackHalfDone(StandbyRecord record, VolumeGroup group)
    {
        if (record.Change is not { Kind: StandbyChangeKind.Rollback, Snapshot: { } goal }) return false;
        bool HasGoneBack(StandbyRecord partner) => partner is { Change: null, Base: { } start } && start.SharesMomentWith(goal);

        return group.Volumes.Any(volume => record.Partners.Contains(volume.Name) && HasGoneBack(volume.Record));
    }

    private static StandbyRecord Adopt(StandbyRecord newer, VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord adopted = newer with { IsUnconfirmed = true };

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
