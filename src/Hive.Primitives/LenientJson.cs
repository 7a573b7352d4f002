using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Hive.Primitives;

/// <summary>
/// Reads the answer of a server of any release as a record, and never throws. A field that is missing,
/// null or of another form becomes null if its member is nullable. Otherwise it becomes an empty
/// text, list or record, zero or false. Unknown fields are ignored.
/// </summary>
public static class LenientJson
{
    public static T Read<T>(JsonNode? json, JsonTypeInfo<T> type) where T : class => (Fit(json, type) ?? Empty(type)).Deserialize(type)!;

    /// <summary>Copies the parts of the JSON that the type can hold. Returns null if the JSON has another form.</summary>
    private static JsonNode? Fit(JsonNode? json, JsonTypeInfo type) => (type.Kind, json) switch
    {
        (JsonTypeInfoKind.Object, JsonObject fields) => FitRecord(fields, type),
        (JsonTypeInfoKind.Dictionary, JsonObject pairs) => FitDictionary(pairs, type.Options.GetTypeInfo(type.ElementType!)),
        (JsonTypeInfoKind.Enumerable, JsonArray items) => FitList(items, type.Options.GetTypeInfo(type.ElementType!)),
        (JsonTypeInfoKind.None, not null) => FitValue(json, type),
        _ => null,
    };

    private static JsonObject FitRecord(JsonObject fields, JsonTypeInfo type)
    {
        var fitted = new JsonObject();
        foreach (JsonPropertyInfo member in type.Properties.Where(member => member.Set is not null))
        {
            JsonTypeInfo memberType = type.Options.GetTypeInfo(member.PropertyType);
            JsonNode? value = Fit(fields[member.Name], memberType) ?? (member.IsGetNullable ? null : Empty(memberType));
            if (value is not null) fitted[member.Name] = value;
        }
        return fitted;
    }

    private static JsonObject FitDictionary(JsonObject pairs, JsonTypeInfo valueType) =>
        new(pairs.Select(pair => KeyValuePair.Create(pair.Key, Fit(pair.Value, valueType))).Where(pair => pair.Value is not null));

    private static JsonArray FitList(JsonArray items, JsonTypeInfo itemType) =>
        new([.. items.Select(item => Fit(item, itemType)).OfType<JsonNode>()]);

    private static JsonNode? FitValue(JsonNode value, JsonTypeInfo type)
    {
        if (IsText(type)) return value.ToString();
        try
        {
            _ = value.Deserialize(type);
            return value.DeepClone();
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns null for a number, a time or a flag, because the serializer has a default for them.</summary>
    private static JsonNode? Empty(JsonTypeInfo type) =>
        IsText(type) ? "" : type.Kind switch
        {
            JsonTypeInfoKind.None => (JsonNode?)null,
            JsonTypeInfoKind.Enumerable => new JsonArray(),
            _ => Fit(new JsonObject(), type),
        };

    private static bool IsText(JsonTypeInfo type) => type.Type == typeof(string) || type.Type.IsEnum;
}

/// <summary>An enum as its names in lower case.</summary>
/// <param name="fallback">The meaning of a name that is missing, or that a later release has added.</param>
public abstract class LenientEnumConverter<T>(T fallback) : JsonConverter<T> where T : struct, Enum
{
    private static readonly Dictionary<string, T> Values = Enum.GetValues<T>().ToDictionary(NameOf);

    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Values.GetValueOrDefault(reader.GetString() ?? "", fallback);

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(NameOf(value));

    private static string NameOf(T value) => value.ToString().ToLowerInvariant();
}
