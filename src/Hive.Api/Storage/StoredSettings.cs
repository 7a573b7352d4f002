using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>Reads the cluster's settings from the store.</summary>
public static class StoredSettings
{
    /// <summary>Queens below this level ignore the settings.</summary>
    public const FormatLevel Level = FormatLevel.Rebuild;

    public static readonly ReadOnlyMemory<byte> Key = KeySpace.Bytes(HiveKeys.Settings);

    private static readonly ReadOnlyMemory<byte> AuthorityKey = KeySpace.Bytes(HiveKeys.ClusterCa);

    /// <summary>The record that was parsed last. Every new pod reads the settings, and they seldom change.</summary>
    private static Tuple<byte[], ClusterSettings>? _last;

    public static ClusterSettings Read(StoreSnapshot at)
    {
        if (at.Get(Key) is not { } stored) return ClusterSettings.Unstored(isFounded: at.Get(AuthorityKey) is not null);
        if (_last is var (bytes, known) && stored.Value.Span.SequenceEqual(bytes)) return known;
        ClusterSettings read = ClusterSettings.Read(stored.Value);
        _last = Tuple.Create(stored.Value.ToArray(), read);
        return read;
    }
}
