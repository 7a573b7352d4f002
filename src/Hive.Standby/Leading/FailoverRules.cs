namespace Hive.Standby;

/// <summary>Gives a group to a node that may lack its last writes.</summary>
internal static class FailoverRules
{
    /// <summary>Returns null if the group stays where it is.</summary>
    public static StandbyRecord[]? FailOver(VolumeGroup group)
    {
        // The consent to a primary that went back waits for that node's report.
        bool isPrimaryAccepted = group.Accepted == group.PrimaryNode.Name;
        if (isPrimaryAccepted && group.HasSetback && !group.PrimaryNode.IsFenced) return null;
        if (isPrimaryAccepted) return group.Each(volume => volume.Record.WithoutConsent());

        bool isAiling = group.Volumes.Any(volume => volume.IsAiling);
        bool hasNoWriter = group.PrimaryNode.IsFenced || (isAiling && group.Volumes.All(volume => volume.IsReleased));
        if (!hasNoWriter || FindObstacle(group) is not null) return null;
        if (!IsLossAccepted(group)) return group.Each(volume => volume.Record.WithoutConsent());

        string node = (group.Accepted ?? group.Standby)!;
        SnapshotId[] bases = BasesOn(group, node);
        return [.. group.Volumes.Zip(bases, (volume, start) => Epochs.AfterFailover(volume, node, start, group.UnixSeconds))];
    }

    /// <summary>
    /// Ends the consent to another node's copy when pods can run on the primary again, because it does
    /// not cover their new writes. Returns null if the records stay as they are.
    /// </summary>
    public static StandbyRecord[]? EndConsent(VolumeGroup group)
    {
        if (group.Accepted is null || group.Accepted == group.PrimaryNode.Name) return null;
        if (group.PrimaryNode.IsFenced) return null;
        bool isPrimaryBack = group.Volumes.All(volume => MayServe(volume, group.PrimaryNode));
        return isPrimaryBack ? group.Each(volume => volume.Record.WithoutConsent()) : null;
    }

    /// <summary>A node with a session starts pods even if the leader gets no report from it.</summary>
    private static bool MayServe(VolumeStanding volume, NodeStanding primary)
    {
        if (volume.IsAiling) return false;
        if (volume.LastPrimaryReport is not { } report) return primary.MayWrite;
        return report.IsServing || volume.CurrentPrimaryReport is not null;
    }

    /// <summary>False if the accepted copy has gone back since a user has read what it lacks.</summary>
    public static bool IsLossAccepted(VolumeGroup group)
    {
        IEnumerable<StandbyRecord> consents = group.Volumes.Select(volume => volume.Record).Where(record => record.Accepted is not null);
        return consents.All(record => record.AcceptedMoment is not { } read || FindMoment(group, group.Accepted!) >= read);
    }

    /// <summary>Says why no other node may take over. Returns null if one may.</summary>
    public static string? FindObstacle(VolumeGroup group)
    {
        if (group.Obstacle is { } obstacle) return obstacle;
        if (group.Volumes.Any(volume => volume.Record.IsEnded)) return "it is changing its class";
        if (group.Accepted is { } accepted) return HasAll(group, accepted) ? null : $"{accepted} shows no copy";
        if (group.Volumes.Any(volume => volume.Record.Change?.Kind == StandbyChangeKind.ToLocal)) return "it is changing its class";
        if (group.Standby is not { } standby) return "it has no standby";
        if (!group.Volumes.All(volume => volume.Record.HasCopy && volume.IsCopySeen)) return $"{standby} shows no current copy";
        if (IsDamaged(group, standby)) return $"{standby} has found damaged blocks";
        if (!HasCurrentMoment(group, standby)) return $"{standby} has no current copy of all claims of its pods from one moment";
        if (PartnerRules.LacksPartner(group)) return "another claim of its pods was deleted or has left, and would not go back with it";
        if (!group.Takes(standby)) return $"{standby} does not take its pods";
        if (FindLackOfAll(group, standby) is { } lack) return $"its pods would start on no other node ({standby}: {lack})";
        bool isAllowed = group.Volumes.All(volume => IsLossAllowed(volume.Record, group) && !MayHaveGoneBack(volume, standby));
        return isAllowed ? null : "it may lose more than its class allows";
    }

    /// <summary>Finds the sound copy that lacks the fewest writes. Returns null if no node has the whole group.</summary>
    public static string? FindOffer(VolumeStanding volume, VolumeGroup group)
    {
        IEnumerable<string> others = volume.Record.Nodes.Where(node => node != volume.Record.Primary && HasAll(group, node));
        IEnumerable<string> nodes = CanPrimaryGoOn(group) ? others.Prepend(volume.Record.Primary) : others;
        return nodes.MaxBy(node =>
        {
            // Several snapshots can be of one second. A primary may also have writes after its last snapshot.
            long moment = FindMoment(group, node) ?? -1;
            long number = FindLastShared(group, node)?.Min(snapshot => snapshot.Number) ?? -1;
            bool isPrimary = node == volume.Record.Primary;
            return (!IsDamaged(group, node), moment, number, isPrimary, volume.NewestOn(node)?.Order);
        });
    }

    /// <summary>Says what a user accepts with the copy on a node. Returns null if the node lacks a volume of the group.</summary>
    public static string? DescribeLoss(VolumeGroup group, string node)
    {
        bool isSetback = node == group.PrimaryNode.Name && group.HasSetback;
        if (!isSetback && !HasAll(group, node)) return null;
        string loss = FindMoment(group, node) is { } moment
            ? $"The copy on {node} lacks what was written after {new Time(moment)}"
            : $"The copy on {node} has no known snapshot in common with the present data, so it may lack any write";
        if (IsDamaged(group, node)) loss += ". Some of its files cannot be read";
        return isSetback ? loss : loss + DescribeMixture(group, node);
    }

    /// <summary>Returns a further sentence for an offer if the pods would not get claims of one moment. Otherwise it is empty.</summary>
    public static string DescribeMixture(VolumeGroup group, string node)
    {
        const string Mixture = "of different moments, which can damage a database";
        if (group.MomentOn(node) is null) return $". The claims of its pods are {Mixture}";

        bool hasOtherClaims = group.HasOtherClaims || PartnerRules.LacksPartner(group);
        bool leavesClaimsAhead = hasOtherClaims && node != group.PrimaryNode.Name;
        return leavesClaimsAhead ? $". Other claims of its pods do not go back, so they will be {Mixture}" : "";
    }

    /// <summary>Finds the Unix time up to which a node has all writes of the group. Returns null if none is known.</summary>
    public static long? FindMoment(VolumeGroup group, string node) =>
        FindLastShared(group, node)?.Min(snapshot => snapshot.Taken.UnixSeconds);

    /// <summary>Finds the snapshot of each volume up to which a node has all writes. Returns null unless all are known.</summary>
    private static SnapshotId[]? FindLastShared(VolumeGroup group, string node)
    {
        bool isSetback = node == group.PrimaryNode.Name && group.HasSetback;
        if (!isSetback && !HasAll(group, node)) return null;
        SnapshotId?[] shared = isSetback
            ? [.. group.Volumes.Select(volume => volume.FindLastSharedByPrimary())]
            : [.. group.Volumes.Zip(BasesOn(group, node), (volume, start) => volume.FindLastShared(node, start))];
        return shared.Contains(null) ? null : [.. shared.OfType<SnapshotId>()];
    }

    /// <summary>True if the primary went back, and has files that a user could accept.</summary>
    public static bool CanPrimaryGoOn(VolumeGroup group) =>
        group.HasSetback && group.Volumes.All(volume => volume.LastPrimaryReport is { IsServing: true } or { HasFolder: true });

    /// <summary>
    /// A failover loses writes, so it must help. From a standby without room, the volume can still move on
    /// to a third node, or back to a primary that only went back or lost its data.
    /// </summary>
    private static string? FindLackOfAll(VolumeGroup group, string standby) =>
        group.Nodes.Any(node => group.Fits(node.Name)) ? null : group.NodeOf(standby).Lack;

    /// <summary>Snapshots of different moments need the consent of a user.</summary>
    private static SnapshotId[] BasesOn(VolumeGroup group, string node) =>
        group.MomentOn(node) ?? [.. group.Volumes.Select(volume => volume.NewestOn(node)!)];

    private static bool HasCurrentMoment(VolumeGroup group, string node)
    {
        if (!PartnerRules.AreRecorded(group) || group.MomentOn(node) is not { } snapshots) return false;
        return group.Volumes.Zip(snapshots).All(pair => pair.First.IsCurrent(node, pair.Second));
    }

    private static bool IsDamaged(VolumeGroup group, string node) => group.Volumes.Any(volume => volume.IsDamagedOn(node));

    private static bool HasAll(VolumeGroup group, string node) => group.Volumes.All(volume => volume.NewestOn(node) is not null);

    /// <summary>
    /// True if the standby's copy is older than the primary's last known snapshot by more than the class
    /// allows, and the record cannot rule out a restored disk. Otherwise that gap is only an idle time.
    /// </summary>
    private static bool MayHaveGoneBack(VolumeStanding volume, string standby)
    {
        StandbyRecord record = volume.Record;
        bool isCopyProven = record is { Protected: not null, Setback: null };
        if (isCopyProven || record.Reached is not { } reached) return false;
        return reached.Snapshot.UnixSeconds - volume.NewestOn(standby)!.UnixSeconds > record.MaxLossSeconds;
    }

    private static bool IsLossAllowed(StandbyRecord record, VolumeGroup group)
    {
        if (record.LateSince is not { } since) return record.MaxLossSeconds > 0;

        // The pods may have gone on writing while the log time stood still. A clock that went back hides that time.
        long byClock = Math.Abs(group.UnixSeconds - record.LateSinceUnixSeconds ?? 0);
        return record.MaxLossSeconds > 0 && Math.Max(group.Now - since, byClock) <= record.MaxLossSeconds;
    }
}
