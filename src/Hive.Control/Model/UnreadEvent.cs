using System.Text.Json;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Control;

/// <summary>
/// An event that is decoded only when its content is needed. Each pod has several events, and a
/// member needs few of them.
/// </summary>
/// <param name="json">A copy, because a part of the store's memory would keep the rest alive.</param>
internal sealed class UnreadEvent(byte[] json, ObjectMeta metadata)
{
    public ObjectMeta Metadata { get; } = metadata;

    /// <summary>The event. Has only its metadata if the rest is invalid.</summary>
    public Event Read() =>
        KindOf<Event>.Definition.ReadStored(json) is { Ok: true } read ? (Event)read.Value : new Event { Metadata = Metadata };

    /// <summary>
    /// Null if the event must be decoded at once, because its metadata has other fields than most.
    /// Among them are labels and owners, which the model needs for its indexes.
    /// </summary>
    public static UnreadEvent? Of(in ObjectKey key, ReadOnlySpan<byte> json)
    {
        try
        {
            return ReadMetadata(key, json) is { } metadata ? new UnreadEvent(json.ToArray(), metadata) : null;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static ObjectMeta? ReadMetadata(in ObjectKey key, ReadOnlySpan<byte> json)
    {
        var reader = DeepJson.Reader(json);
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject) return null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName && !reader.ValueTextEquals("metadata"u8)) reader.Skip();
        if (reader.TokenType != JsonTokenType.PropertyName || !reader.Read() || reader.TokenType != JsonTokenType.StartObject) return null;
        string uid = "";
        Time? created = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool isName = reader.ValueTextEquals("name"u8), isNamespace = reader.ValueTextEquals("namespace"u8);
            bool isUid = reader.ValueTextEquals("uid"u8), isCreated = reader.ValueTextEquals("creationTimestamp"u8);
            if (!reader.Read() || reader.TokenType != JsonTokenType.String) return null;
            if (isUid) uid = reader.GetString()!;
            else if (isCreated && Time.TryParse(reader.GetString()!, out var time)) created = time;
            else if (!(isName && reader.ValueTextEquals(key.Name)) && !(isNamespace && reader.ValueTextEquals(key.Namespace))) return null;
        }
        return new ObjectMeta { Namespace = key.Namespace, Name = key.Name, Uid = uid, CreationTimestamp = created };
    }
}
