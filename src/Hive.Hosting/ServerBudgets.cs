using Hive.Api.Limits;
using Hive.Configuration;
using Hive.Etcd;
using Hive.Objects;

namespace Hive.Hosting;

/// <summary>Fits the limits of the two servers of a queen to its memory.</summary>
internal static class ServerBudgets
{
    public static EtcdLimits Fit(this MemoryBudget memory, EtcdLimits limits) =>
        limits with { RequestBytesPerClient = memory.Share(limits.RequestBytesPerClient) };

    public static ApiLimits Fit(this MemoryBudget memory, ApiLimits limits) => limits with
    {
        BodiesBytes = Math.Clamp(memory.Bytes / 32, MemoryBudget.SmallestQueue, limits.BodiesBytes),
        WorkBytes = Math.Min(memory.Bytes / 8, limits.WorkBytes),
        BodyValues = (int)Math.Min(memory.Bytes / (8 << 10), limits.BodyValues),
        QuestionsAtOnce = (int)Math.Clamp(memory.Bytes / (256 << 20), 1, limits.QuestionsAtOnce),
        WorkloadShare = limits.WorkloadShare with
        {
            Streams = (int)Math.Min(memory.Bytes / (128 << 10), limits.WorkloadShare.Streams),
        },
        DecodedBytes = memory.Share(limits.DecodedBytes),
        EncodedBytes = memory.Share(limits.EncodedBytes),
    };

    /// <summary>A full store refuses writes, and their objects stay in this cache.</summary>
    public static DecodedObjects NewDecodedObjects(this MemoryBudget memory) => new(memory.Share(DecodedObjects.UsualExpectedBytes));
}
