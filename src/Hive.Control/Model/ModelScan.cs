using System.Text;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control;

/// <summary>Reads everything that belongs to the model from a snapshot.</summary>
public static class ModelScan
{
    /// <summary>Prefixes of all records that the control plane reads.</summary>
    public static readonly IReadOnlyList<string> Prefixes =
    [
        HiveKeys.ScalingHistories, HiveKeys.ClusterCa, HiveKeys.Settings, HiveKeys.Queens, HiveKeys.RemovedNodes, HiveKeys.Sessions,
        RegistryKeys.Root,
    ];

    public static IEnumerable<KeyValue> All(StoreSnapshot snapshot) => Prefixes.SelectMany(prefix =>
    {
        var (from, to) = Range(prefix);
        return snapshot.Scan(from, to);
    });

    /// <summary>Reads the state at an older revision. False if that revision is no longer kept.</summary>
    public static bool TryAll(StoreSnapshot snapshot, Revision at, out IEnumerable<KeyValue> pairs)
    {
        var found = new List<KeyValue>();
        pairs = found;
        foreach (string prefix in Prefixes)
        {
            var (from, to) = Range(prefix);
            if (snapshot.Scan(from, to, at, out var some) != StoreError.None) return false;
            found.AddRange(some);
        }
        return true;
    }

    private static (byte[] From, byte[] To) Range(string prefix)
    {
        byte[] from = Encoding.UTF8.GetBytes(prefix);
        byte[] to = [.. from];
        to[^1]++;
        return (from, to);
    }
}
