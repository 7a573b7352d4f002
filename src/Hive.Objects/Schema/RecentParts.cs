using System.Collections.Concurrent;
using System.Text.Json;

namespace Hive.Objects;

/// <summary>
/// Keeps one recent value of each field with its JSON, so that decoded objects share equal parts. The
/// pods of one workload differ in few fields, and the garbage collector must move all that they do not
/// share. A value is used only for the same bytes, so it is never outdated. Thread-safe.
/// </summary>
public sealed class RecentParts
{
    private const int LongestJson = 2048;

    /// <summary>Some fields differ in every object. Copying their JSON each time would be wasted.</summary>
    private const int MissesPerCopy = 7;

    private readonly ConcurrentDictionary<FieldSchema, Part> _parts = new();

    /// <summary>Like <see cref="FieldSchema.ReadJson"/>, for a reader that is not strict.</summary>
    internal void Read(FieldSchema field, ref Utf8JsonReader reader, object owner, DecodeContext context)
    {
        int start = (int)reader.TokenStartIndex;
        // A number has no closing byte, so 12 would match the start of 123.
        bool isEnclosed = reader.TokenType is JsonTokenType.String or JsonTokenType.StartObject or JsonTokenType.StartArray;
        if (!isEnclosed || start < context.SharedBytes)
        {
            field.ReadJson(ref reader, owner, context);
            return;
        }
        ReadOnlySpan<byte> rest = context.Input.Span[start..];
        if (_parts.TryGetValue(field, out Part? known) && rest.StartsWith(known.Json))
        {
            reader.Skip();
            field.Set(owner, known.Value);
            return;
        }
        field.ReadJson(ref reader, owner, context);
        int length = (int)reader.BytesConsumed - start;
        if (length > LongestJson || context.HasDuplicates) return;
        if (known is not null) known.Misses++;
        if (known is null or { Misses: >= MissesPerCopy }) _parts[field] = new Part(rest[..length].ToArray(), field.Get(owner));
    }

    private sealed record Part(byte[] Json, object? Value)
    {
        /// <summary>A count that parallel readers lose only delays the replacement.</summary>
        public int Misses { get; set; }
    }
}
