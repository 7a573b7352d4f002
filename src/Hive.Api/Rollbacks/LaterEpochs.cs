using Hive.Histories;
using Hive.Objects.Contracts;

namespace Hive.Api.Rollbacks;

/// <summary>
/// The drones that have lately shown this queen a later epoch than its own. It is kept in memory,
/// because such a queen often has no majority. Thread-safe.
/// </summary>
internal sealed class LaterEpochs(TimeProvider time)
{
    /// <summary>A drone without queens calls each one many times within this time.</summary>
    public static readonly TimeSpan RememberedFor = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, (ClusterEpoch Epoch, long HeardAt)> _byNode = new(StringComparer.Ordinal);

    public void Hear(string node, ClusterEpoch epoch)
    {
        lock (_gate) _byNode[node] = (epoch, time.GetTimestamp());
    }

    /// <summary>Returns null if no drone has lately shown a later epoch.</summary>
    /// <param name="own">The queen's epoch. That of a new queen rises when it has copied the cluster's state.</param>
    public LaterEpochFacts? Describe(ClusterEpoch own)
    {
        lock (_gate)
        {
            foreach ((string node, (ClusterEpoch epoch, long heardAt)) in _byNode.ToArray())
            {
                if (epoch <= own || time.GetElapsedTime(heardAt) > RememberedFor) _byNode.Remove(node);
            }
            return _byNode.Count == 0 ? null : new LaterEpochFacts([.. _byNode.Keys], _byNode.Values.Max(one => one.Epoch).Began);
        }
    }
}
