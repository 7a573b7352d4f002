namespace Hive.Standby;

/// <summary>A volume of the class <c>standby</c> with its pods that have not ended.</summary>
public sealed record UsedVolume(PersistentVolume Volume, StandbyRecord Record, IReadOnlyList<Pod> Pods)
{
    public string Folder => LocalStorage.FolderOf(Volume)!;
}

/// <summary>What the pods of volumes mean for their placement.</summary>
public static class VolumeUsers
{
    /// <summary>Divides volumes into the groups that move together.</summary>
    public static List<UsedVolume[]> Group(IEnumerable<UsedVolume> volumes) => Connect(volumes, MoveTogether);

    /// <summary>The folders of the volumes in a group that must share their moments with this one.</summary>
    public static string[] PartnersOf(UsedVolume volume, UsedVolume[] group)
    {
        UsedVolume[] related = Connect(group, StayPartners).Single(part => part.Any(one => one.Folder == volume.Folder));
        return [.. related.Select(one => one.Folder).Where(folder => folder != volume.Folder).Order(StringComparer.Ordinal)];
    }

    /// <summary>
    /// Finds the node to which a group must go because all its pods wait, and need a volume there. Returns
    /// null if there is none. The volume with the first name stays, so that two groups never change places.
    /// </summary>
    public static string? FindMeetingNode(UsedVolume[] group, IEnumerable<UsedVolume> all)
    {
        Pod[] pods = [.. group.SelectMany(volume => volume.Pods)];
        if (pods.Length == 0 || !pods.All(IsWaiting)) return null;

        IEnumerable<UsedVolume> needed = all.Where(volume => pods.All(pod => Uses(pod, volume)));
        UsedVolume first = needed.Concat(group).MinBy(volume => volume.Folder, StringComparer.Ordinal)!;
        return first.Record.Primary == group[0].Record.Primary ? null : first.Record.Primary;
    }

    /// <summary>Says why Hive cannot replace a pod by one on another node. Returns null if it can.</summary>
    public static string? FindObstacle(Pod pod)
    {
        if (OwnerFacts.ControllerOf(pod) is null) return $"the pod {pod.Name} has no controller";
        return Fencing.IsFenced(pod) ? null : $"the pod {pod.Name} is not fenced";
    }

    /// <summary>True if the pod must be deleted, so that its successor starts on the right data.</summary>
    public static bool MustStop(Pod pod, VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (pod.Spec.NodeName.Length == 0 || FindObstacle(pod) is not null) return false;
        if (record.IsUnconfirmed)
        {
            return RestoreRules.IsProvenOrAccepted(group) && pod.Spec.NodeName == RestoreRules.FindNodeWithOldPod(group);
        }
        bool holdsFormerData = !record.IsStarted && volume.CurrentPrimaryReport is { IsHeld: true, IsServing: false };
        return pod.Spec.NodeName != record.Primary || record.Change is not null || holdsFormerData;
    }

    private static List<UsedVolume[]> Connect(IEnumerable<UsedVolume> volumes, Func<UsedVolume, UsedVolume, bool> areLinked)
    {
        List<UsedVolume[]> groups = [];
        foreach (UsedVolume volume in volumes)
        {
            UsedVolume[][] related = [.. groups.Where(group => group.Any(other => areLinked(volume, other)))];
            groups.RemoveAll(related.Contains);
            groups.Add([.. related.SelectMany(group => group), volume]);
        }
        return groups;
    }

    private static bool MoveTogether(UsedVolume one, UsedVolume other) =>
        one.Record.Primary == other.Record.Primary && (SharePod(one, other) || ArePartners(one, other));

    /// <summary>A gap between two pods does not divide partners, nor a pod that looks at one of them.</summary>
    private static bool StayPartners(UsedVolume one, UsedVolume other)
    {
        if (SharePod(one, other)) return true;
        bool areUsedApart = one.Pods.Any(IsLasting) && other.Pods.Any(IsLasting);
        return ArePartners(one, other) && !areUsedApart;
    }

    private static bool IsWaiting(Pod pod) => pod.Spec.NodeName.Length == 0;

    private static bool Uses(Pod pod, UsedVolume volume) => volume.Pods.Any(user => user.Metadata.Uid == pod.Metadata.Uid);

    private static bool IsLasting(Pod pod) => OwnerFacts.ControllerOf(pod) is { Kind: not "Job" };

    private static bool ArePartners(UsedVolume one, UsedVolume other) =>
        one.Record.Partners.Contains(other.Folder) || other.Record.Partners.Contains(one.Folder);

    private static bool SharePod(UsedVolume one, UsedVolume other) => one.Pods.Any(pod => Uses(pod, other));
}
