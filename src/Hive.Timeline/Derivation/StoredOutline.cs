using System.Text.Json;
using Hive.Primitives;

namespace Hive.Timeline;

/// <summary>What the timeline must know about a stored object. One pass over its JSON finds it, without decoding the object.</summary>
public sealed class StoredOutline
{
    private readonly List<ReadOnlyMemory<byte>> _content = [];

    private StoredOutline()
    {
    }

    /// <summary>True if its deletion has begun.</summary>
    public bool IsEnding { get; private set; }

    /// <summary>True if its controller is of a built-in kind, as for the pods of a ReplicaSet.</summary>
    public bool IsDerived { get; private set; }

    public DateTimeOffset? CreatedAt { get; private set; }

    /// <summary>A value that is no JSON object is content as a whole.</summary>
    public static StoredOutline Of(ReadOnlyMemory<byte> value)
    {
        var outline = new StoredOutline();
        try
        {
            if (value.Span is [(byte)'{', ..]) outline.Read(value);
            else outline._content.Add(value);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            outline._content.Add(value);
        }
        return outline;
    }

    /// <summary>True if the objects differ at most in their status and the owners of their fields.</summary>
    public bool HasContentOf(StoredOutline other)
    {
        if (_content.Count != other._content.Count) return false;
        for (int at = 0; at < _content.Count; at++)
        {
            if (!_content[at].Span.SequenceEqual(other._content[at].Span)) return false;
        }
        return true;
    }

    private static bool HasBuiltInController(ReadOnlyMemory<byte> owners)
    {
        using var document = DeepJson.Document(owners);
        return document.RootElement.EnumerateArray().Any(owner =>
            owner.TryGetProperty("controller", out JsonElement controls) && controls.ValueKind == JsonValueKind.True
            && owner.TryGetProperty("apiVersion", out JsonElement version) && version.GetString() is "v1" or "apps/v1" or "batch/v1");
    }

    private void Read(ReadOnlyMemory<byte> json)
    {
        var reader = new Utf8JsonReader(json.Span, new JsonReaderOptions { MaxDepth = int.MaxValue });
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals("status"u8)) reader.Skip();
            else if (reader.ValueTextEquals("metadata"u8)) ReadMetadata(ref reader, json);
            else AddContent(ref reader, json);
        }
    }

    private void ReadMetadata(ref Utf8JsonReader reader, ReadOnlyMemory<byte> json)
    {
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals("managedFields"u8) || reader.ValueTextEquals("generation"u8))
            {
                reader.Skip();
                continue;
            }
            bool isOwners = reader.ValueTextEquals("ownerReferences"u8), isCreation = reader.ValueTextEquals("creationTimestamp"u8);
            bool isDeletion = reader.ValueTextEquals("deletionTimestamp"u8);
            ReadOnlyMemory<byte> value = AddContent(ref reader, json);
            bool isText = reader.TokenType == JsonTokenType.String;
            if (isOwners) IsDerived = HasBuiltInController(value);
            if (isDeletion) IsEnding = isText;
            if (isCreation && isText && reader.TryGetDateTimeOffset(out DateTimeOffset time)) CreatedAt = time;
        }
    }

    /// <summary>Adds the field at the reader to the content, and returns its value.</summary>
    private ReadOnlyMemory<byte> AddContent(ref Utf8JsonReader reader, ReadOnlyMemory<byte> json)
    {
        int name = (int)reader.TokenStartIndex;
        reader.Read();
        int value = (int)reader.TokenStartIndex;
        reader.Skip();
        _content.Add(json[name..(int)reader.BytesConsumed]);
        return json[value..(int)reader.BytesConsumed];
    }
}
