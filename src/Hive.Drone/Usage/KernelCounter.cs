using System.Collections.Immutable;

namespace Hive.Drone.Usage;

/// <summary>A value of a container's control group, beside processor time and working set. Times are in nanoseconds.</summary>
public enum KernelCounter
{
    UserTime, SystemTime, Periods, ThrottledPeriods, ThrottledTime,
    Memory, Anonymous, Cache, Swap, OutOfMemoryKills,
    Processes, Threads,
    Shares, Quota, Period, MemoryLimit,
}

/// <summary>What a container has read from and written to one disk.</summary>
public sealed record DiskTraffic(string Device, long Reads, long ReadBytes, long Writes, long WrittenBytes);

/// <summary>The traffic of an interface in one direction.</summary>
public readonly record struct LinkCounters(long Bytes, long Packets, long Errors, long Dropped);

public sealed record LinkTraffic(string Name, LinkCounters Received, LinkCounters Sent);

/// <summary>One reading of a container's control groups. A counter that the kernel does not offer is missing.</summary>
/// <param name="Links">The interfaces of its pod. Empty if it uses the machine's network.</param>
public sealed record ContainerReading(
    UsageCounters Counters, ImmutableSortedDictionary<KernelCounter, long> Details, ImmutableArray<DiskTraffic> Disks,
    ImmutableArray<LinkTraffic> Links)
{
    /// <summary>The ids of the container's processes.</summary>
    public ImmutableArray<string> Processes { get; init; } = [];
}
