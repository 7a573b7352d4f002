using Hive.Objects;
using Hive.Store;

namespace Hive.Timeline;

/// <summary>Keeps the Secrets in records encrypted with the key that the store writes with.</summary>
public static class RecordEncryption
{
    private static readonly string[] Prefixes =
        [.. KindCatalog.BuiltIn.Stored.Where(kind => kind.IsConfidential).Select(kind => kind.StoragePrefix(""))];

    public static bool IsConfidential(string key) => Prefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Returns the same record if there is nothing to do. A version that no key decrypts stays as it is.</summary>
    public static TimelineRecord Protect(TimelineRecord record, EncryptionKeys keys)
    {
        if (keys.Writing is not { } writing || !IsConfidential(record.Head.Key)) return record;
        KeyValue? before = Protect(record.Before, keys, writing), after = Protect(record.After, keys, writing);
        bool isSame = ReferenceEquals(before, record.Before) && ReferenceEquals(after, record.After);
        return isSame ? record : record with { Before = before, After = after };
    }

    private static KeyValue? Protect(KeyValue? version, EncryptionKeys keys, EncryptionKey writing) =>
        version is null || EncryptionKeys.KeyNameOf(version.Value.Span) == writing.Name
        || keys.Decrypt(version.Key.Span, version.Value, out _) is not { } plain
            ? version
            : version with { Value = writing.Encrypt(version.Key.Span, plain.ToArray()) };
}
