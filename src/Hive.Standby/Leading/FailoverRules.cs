namespace Hive.Standby;

/// <summary>Gives a group to a node that may lack its last writes.</summary>
internal static class FailoverRules
{
    /// <summary>Returns null if the group stays where it is.</summary>
    public static StandbyRecord[]? FailOver(VolumeGroup group)
    {
        bool isAiling = group.Volumes.Any(volume => volume.IsAiling);
        bool isWell = !isAiling && group.Volumes.All(volume => volume.CurrentPrimaryReport is not null) && !group.PrimaryNode.IsFenced;

        // A user's consent holds for one failure.
        bool isConsentOver = group.Accepted is not null && (isWell || group.Accepted == group.PrimaryNode.Name);
        if (isConsentOver) return group.Each(volume => volume.Record with { Accepted = null });

        bool hasNoWriter = group.PrimaryNode.IsFenced || (isAiling && group.Volumes.All(volume => volume.IsReleased));
        if (!hasNoWriter || FindObstacle(group) is not null) return null;

        string node = (group.Accepted ?? group.Standby)!;
        SnapshotId[] bases = BasesOn(group, node);
        return [.. group.Volumes.Zip(bases, (volume, start) => Epochs.AfterFailover(volume.Record, node, start, group.UnixSeconds))];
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
        if (!HasCurrentMoment(group, standby)) return $"{standby} has no current copy of all claims of its pods from one moment";
        if (!group.Takes(standby)) return $"{standby} does not take its pods";
        return group.Volumes.All(volume => IsLossAllowed(volume.Record, group.Now)) ? null : "it may lose more than its class allows";
    }

    /// <summary>Finds the other node with the newest copy of a volume. Returns null if no node has the whole group.</summary>
    public static string? FindOffer(VolumeStanding volume, VolumeGroup group) => volume.Record.Nodes
        .Where(node => node != volume.Record.Primary && HasAll(group, node))
        .MaxBy(node => volume.NewestOn(node)!.Order);

    /// <summary>Says what a user accepts with the copy on a node. Returns null if the node lacks a volume of the group.</summary>
    public static string? DescribeLoss(VolumeGroup group, string node)
    {
        if (!HasAll(group, node)) return null;
        SnapshotId oldest = BasesOn(group, node).MinBy(snapshot => snapshot.UnixSeconds)!;
        string loss = $"The copy on {node} lacks what was written after {oldest.Taken}";
        bool areMixed = group.MomentOn(node) is null;
        return areMixed ? $"{loss}. The claims of its pods are of different moments, which can damage a database" : loss;
    }

    /// <summary>Snapshots of different moments need the consent of a user.</summary>
    private static SnapshotId[] BasesOn(VolumeGroup group, string node) =>
        group.MomentOn(node) ?? [.. group.Volumes.Select(volume => volume.NewestOn(node)!)];

    private static bool HasCurrentMoment(VolumeGroup group, string node)
    {
        if (!PartnerRules.AreRecorded(group) || group.MomentOn(node) is not { } snapshots) return false;
        return group.Volumes.Zip(snapshots).All(pair => pair.First.IsOfCurrentData(pair.Second));
    }

    private static bool HasAll(VolumeGroup group, string node) => group.Volumes.All(volume => volume.NewestOn(node) is not null);

    private static bool IsLossAllowed(StandbyRecord record, long now) =>
        record.MaxLossSeconds > 0 && (record.LateSince is not { } since || now - since <= record.MaxLossSeconds);
}
