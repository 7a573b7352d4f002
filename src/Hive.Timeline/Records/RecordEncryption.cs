using System.Text;
using Hive.Objects;
using Hive.Store;

namespace Hive.Timeline;

/// <summary>
/// Keeps Secrets and the lines of crashes encrypted with the key that the store writes with. A crash has
/// no versions, so its encrypted lines take the place of the new one. Older releases show it without lines.
/// </summary>
public static class RecordEncryption
{
    private static readonly string[] Prefixes =
        [.. KindCatalog.BuiltIn.Stored.Where(kind => kind.IsConfidential).Select(kind => kind.StoragePrefix(""))];

    public static bool IsConfidential(string key) => Prefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Returns the same record if there is nothing to do. A version that no key decrypts stays as it is.</summary>
    public static TimelineRecord Protect(TimelineRecord record, EncryptionKeys keys)
    {
        bool isCrash = record.Head.Type == RecordType.Crashed;
        if (keys.Writing is not { } writing || !(isCrash || IsConfidential(record.Head.Key))) return record;
        if (isCrash && record.Lines.Count > 0)
        {
            byte[] key = Encoding.UTF8.GetBytes(record.Head.Key);
            byte[] lines = writing.Encrypt(key, Encoding.UTF8.GetBytes(string.Join('\n', record.Lines)));
            return record with { Lines = [], After = new KeyValue(key, lines, Revision.Zero, Revision.Zero, 1, LeaseId.None) };
        }
        KeyValue? before = Protect(record.Before, keys, writing), after = Protect(record.After, keys, writing);
        bool isSame = ReferenceEquals(before, record.Before) && ReferenceEquals(after, record.After);
        return isSame ? record : record with { Before = before, After = after };
    }

    /// <summary>Decrypts the lines of a crash. If that fails, the only line says why.</summary>
    public static TimelineRecord RevealLines(TimelineRecord record, EncryptionKeys keys)
    {
        if (record is not { Head.Type: RecordType.Crashed, After: { } stored }) return record;
        string text = keys.Decrypt(stored.Key.Span, stored.Value, out string? problem) is { } plain
            ? Encoding.UTF8.GetString(plain.Span)
            : $"(the log cannot be read: {problem})";
        return record with { Lines = text.Split('\n'), After = null };
    }

    private static KeyValue? Protect(KeyValue? version, EncryptionKeys keys, EncryptionKey writing) =>
        version is null || EncryptionKeys.KeyNameOf(version.Value.Span) == writing.Name
        || keys.Decrypt(version.Key.Span, version.Value, out _) is not { } plain
            ? version
            : version with { Value = writing.Encrypt(version.Key.Span, plain.ToArray()) };
}
