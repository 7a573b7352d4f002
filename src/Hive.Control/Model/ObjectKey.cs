using System.Text;
using System.Text.Unicode;
using Hive.Objects;

namespace Hive.Control;

/// <summary>
/// Identifies one record of the store: resource (plural), namespace (empty for cluster-wide
/// objects) and name. Sorted ordinally.
/// </summary>
public readonly record struct ObjectKey(string Resource, string Namespace, string Name) : IComparable<ObjectKey>
{
    public static readonly ObjectKey ClusterCa = new(Resources.ClusterCa, "", "ca.crt");

    public static readonly ObjectKey Settings = new(Resources.Settings, "", "settings");

    public int CompareTo(ObjectKey other)
    {
        int order = string.CompareOrdinal(Resource, other.Resource);
        if (order != 0) return order;
        order = string.CompareOrdinal(Namespace, other.Namespace);
        return order != 0 ? order : string.CompareOrdinal(Name, other.Name);
    }

    /// <summary>The key's bytes in the store.</summary>
    public byte[] ToStoreKey() => Encoding.UTF8.GetBytes(Resource switch
    {
        Resources.Sessions => HiveKeys.Session(Name),
        Resources.Queens => HiveKeys.Queens + Name,
        Resources.ClusterCa => HiveKeys.ClusterCa,
        Resources.Settings => HiveKeys.Settings,
        Resources.RemovedNodes => HiveKeys.RemovedNode(Name),
        Resources.ScalingHistories => HiveKeys.ScalingHistories + Name,
        _ => RegistryKeys.Of(Resource, Namespace, Name),
    });

    /// <summary>
    /// False if the control plane certainly does not read this record. Much cheaper than
    /// <see cref="TryParse"/>.
    /// </summary>
    public static bool MayBe(ReadOnlySpan<byte> storeKey) => storeKey.StartsWith("/registry/"u8) || storeKey.StartsWith("/hive/"u8);

    /// <summary>Parses a store key. False if the control plane does not read this record.</summary>
    public static bool TryParse(ReadOnlySpan<byte> storeKey, out ObjectKey key)
    {
        key = default;
        // Different keys would have the same text.
        if (!Utf8.IsValid(storeKey)) return false;
        string text = Encoding.UTF8.GetString(storeKey);
        if (RegistryKeys.TryParse(text, out var parsed))
        {
            key = new ObjectKey(parsed.Value.Resource, parsed.Value.Namespace, parsed.Value.Name);
            return true;
        }
        if (TryTail(text, HiveKeys.Sessions, Resources.Sessions, out key) || TryTail(text, HiveKeys.Queens, Resources.Queens, out key)
            || TryTail(text, HiveKeys.RemovedNodes, Resources.RemovedNodes, out key)
            || TryTail(text, HiveKeys.ScalingHistories, Resources.ScalingHistories, out key))
        {
            return true;
        }
        key = text switch { HiveKeys.ClusterCa => ClusterCa, HiveKeys.Settings => Settings, _ => default };
        return key != default;
    }

    private static bool TryTail(string text, string prefix, string resource, out ObjectKey key)
    {
        key = default;
        if (text.Length == prefix.Length || !text.StartsWith(prefix, StringComparison.Ordinal)) return false;
        key = new ObjectKey(resource, "", text[prefix.Length..]);
        return true;
    }

    public override string ToString() => Namespace.Length == 0 ? $"{Resource}/{Name}" : $"{Resource}/{Namespace}/{Name}";
}
