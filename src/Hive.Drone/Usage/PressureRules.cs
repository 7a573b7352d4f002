using System.Globalization;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Usage;

/// <summary>The resources that are short on a node.</summary>
[Flags]
public enum Pressure
{
    None = 0,
    Memory = 1,
    Disk = 2,
    Inodes = 4,
    ProcessIds = 8,
}

/// <summary>Available memory of a node and space on one of its disks, in bytes.</summary>
public readonly record struct NodeCapacity(long MemoryAvailable, long DiskTotal, long DiskAvailable)
{
    /// <summary>Zero if the file system has no fixed number.</summary>
    public long InodesTotal { get; init; }

    public long InodesAvailable { get; init; }

    public long ProcessIdsTotal { get; init; }

    public long ProcessIdsAvailable { get; init; }
}

/// <summary>A pod, and how much it uses of the resource that is short.</summary>
public sealed record EvictionCandidate(DesiredPod Pod, long Used);

/// <summary>
/// Decides when a node is short of a resource, and which pod is evicted first. Otherwise the kernel
/// would choose a process to kill, possibly the drone.
/// </summary>
public static class PressureRules
{
    /// <summary>Kubernetes' own threshold.</summary>
    public const long LeastMemory = 100 << 20;
    private const long MaxDisk = 2L << 30;
    private const int DiskShare = 20;
    private const long MaxInodes = 100_000, MaxProcessIds = 10_000;
    private const long MaxImageDisk = 10L << 30;

    /// <summary>
    /// Spare files fill a disk up to this line, and then keep it there. So the line must lie above the
    /// reserve of backups, which is 15 %, and above the warning of a nearly full disk, which is 20 %.
    /// </summary>
    private const int ImageDiskPercent = 25;

    /// <summary>
    /// A shortage ends only at this percentage of the threshold, so that it does not start and end
    /// repeatedly.
    /// </summary>
    private const int EndPercent = 120;

    /// <summary>Missing memory kills processes within seconds, a full disk does not.</summary>
    public static IReadOnlyList<Pressure> ByUrgency { get; } = [Pressure.Memory, Pressure.ProcessIds, Pressure.Disk, Pressure.Inodes];

    /// <summary>
    /// A twentieth of the disk, but at most 2 GiB, because a twentieth of a large disk is no
    /// shortage.
    /// </summary>
    public static long LeastDisk(long total) => Math.Min(total / DiskShare, MaxDisk);

    public static long LeastInodes(long total) => Math.Min(total / DiskShare, MaxInodes);

    /// <summary>The bytes that are missing until unused images may stay. That is long before a shortage.</summary>
    public static long MissingImageRoom(NodeCapacity room) =>
        Math.Min(room.DiskTotal * ImageDiskPercent / 100, MaxImageDisk) - room.DiskAvailable;

    /// <summary>How much must be freed until a shortage ends, and until the node is back at its threshold.</summary>
    public static (long ToEnd, long ToThreshold) Missing(NodeCapacity room, Pressure shortage)
    {
        (_, _, long least, long left) = Describe(room, shortage);
        return (least * EndPercent / 100 - left, least - left);
    }

    public static Pressure Of(NodeCapacity room, Pressure before) =>
        ByUrgency.Where(shortage => IsShort(room, shortage, before.HasFlag(shortage))).Aggregate(Pressure.None, (all, one) => all | one);

    public static bool MayEvict(DesiredPod pod) => !pod.IsStatic && !pod.Deleting
        && (pod.Pod.Spec.Priority ?? 0) < UnfitNodeRules.SystemPriority
        && !PodStatuses.HasEnded(pod.Pod);

    /// <summary>The kubelet's name for a shortage.</summary>
    public static string SignalOf(Pressure shortage) => Describe(default, shortage).Signal;

    /// <summary>
    /// Orders pods for eviction. Pods that use more than they requested come first, then those with
    /// lower priority, then those that exceed their request the most. Leaves out pods that do not use
    /// the resource.
    /// </summary>
    public static IEnumerable<EvictionCandidate> Ranked(IEnumerable<EvictionCandidate> candidates, Pressure pressure) =>
        candidates.Where(c => c.Used > 0 && MayEvict(c.Pod))
            .OrderByDescending(c => c.Used > Requested(c.Pod, pressure)).ThenBy(c => c.Pod.Pod.Spec.Priority ?? 0)
            .ThenByDescending(c => c.Used - Requested(c.Pod, pressure)).ThenBy(c => c.Pod.Uid);

    public static string Message(Pressure pressure, NodeCapacity room, long used)
    {
        (string name, _, long least, long left) = Describe(room, pressure);
        string Shown(long amount) => pressure is Pressure.Memory or Pressure.Disk
            ? string.Create(CultureInfo.InvariantCulture, $"{amount / 1024}Ki")
            : amount.ToString(CultureInfo.InvariantCulture);

        return $"The node was low on resource: {name}. Threshold quantity: {Shown(least)}, available: {Shown(left)}. "
            + $"The pod was using {Shown(used)}.";
    }

    private static bool IsShort(NodeCapacity room, Pressure shortage, bool before) =>
        Describe(room, shortage) is var (_, _, least, left) && least > 0 && left < (before ? least * EndPercent / 100 : least);

    private static (string Resource, string Signal, long Least, long Left) Describe(NodeCapacity room, Pressure shortage) => shortage switch
    {
        Pressure.Memory => ("memory", "memory.available", LeastMemory, room.MemoryAvailable),
        Pressure.Disk => ("ephemeral-storage", "nodefs.available", LeastDisk(room.DiskTotal), room.DiskAvailable),
        Pressure.Inodes => ("inodes", "nodefs.inodesFree", LeastInodes(room.InodesTotal), room.InodesAvailable),
        _ => ("pids", "pid.available", Math.Min(room.ProcessIdsTotal / DiskShare, MaxProcessIds), room.ProcessIdsAvailable),
    };

    private static long Requested(DesiredPod pod, Pressure pressure)
    {
        (PodSpec spec, string resource) = (pod.Pod.Spec, Describe(default, pressure).Resource);
        return spec.Resources is { } own && own.Requests.TryGetValue(resource, out Quantity ofPod)
            ? ofPod.Value
            : spec.Containers.Sum(c => c.Resources.Requests.GetValueOrDefault(resource).Value);
    }
}
