using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Configuration;

/// <summary>Divides the memory of a queen between the store, the queues and the caches.</summary>
/// <param name="Bytes">The most that the heap of the process may use.</param>
internal sealed record MemoryBudget(long Bytes)
{
    /// <summary>
    /// Memory that does not depend on the size of the store: requests of the largest size in all their
    /// forms, the smallest queues, buffer pools, and the garbage collector's own share.
    /// </summary>
    private const long FixedBytes = 96L << 20;

    /// <summary>
    /// The store gets the remaining memory divided by this. With its reserve, its history and the unused
    /// parts of its slabs, it needs up to twice its quota. It exists twice while a snapshot is installed.
    /// </summary>
    private const int StoreDivisor = 4;

    /// <summary>With less memory than this, queues and caches shrink in proportion.</summary>
    private const long Ample = 2L << 30;

    /// <summary>Every queue has room for two commands of the largest size.</summary>
    public const long SmallestQueue = 4L << 20;

    /// <summary>
    /// The memory of this process. The runtime takes the limit of the heap if one is set, else three
    /// quarters of the control group's limit, else the machine's memory.
    /// </summary>
    public static MemoryBudget OfProcess() => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>The default quota, in whole MiB.</summary>
    public long StoreQuota => Math.Max(ClusterFileRules.SmallestStoreQuota, (Bytes - FixedBytes) / StoreDivisor >> 20 << 20);

    /// <param name="quota">The quota from the cluster file. Null for the default.</param>
    public QueenOptions Fit(QueenOptions options, long? quota) => options with
    {
        Quota = quota ?? StoreQuota,
        Decoded = new DecodedKeys(DecodedWeight.Prefix, DecodedWeight.Of),
        Limits = options.Limits with
        {
            WaiterBytes = Share(options.Limits.WaiterBytes),
            PeerQueueBytes = Share(options.Limits.PeerQueueBytes) + SmallestQueue,
        },
        RaftLimits = options.RaftLimits with
        {
            InflightBytes = Share(options.RaftLimits.InflightBytes),
            // What one member lets wait must fit, or the leader would drop its proposals.
            UncommittedBytes = Math.Min(options.RaftLimits.UncommittedBytes, Share(options.Limits.WaiterBytes)),
            CacheBytes = Share(options.RaftLimits.CacheBytes),
            ApplyInflightBytes = Share(options.RaftLimits.ApplyInflightBytes),
        },
    };

    /// <summary>Shrinks the usual size of a queue or a cache to this memory.</summary>
    public long Share(long usual) => Bytes >= Ample ? usual : Math.Max(SmallestQueue, usual * Bytes / Ample);
}
