using System.Text.Json;
using Hive.Primitives;

namespace Hive.Images.Manifests;

/// <summary>Reads the JSON documents of images. Missing members and null count as empty.</summary>
internal static class JsonParts
{
    /// <exception cref="ImageException">The document is no JSON, or a member has a wrong type.</exception>
    public static T Read<T>(ReadOnlyMemory<byte> json, string what, Func<JsonElement, T> read)
    {
        try
        {
            using var document = DeepJson.Document(json);
            return read(document.RootElement);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or FormatException)
        {
            throw new ImageException($"{what} is malformed: {malformed.Message}", malformed);
        }
    }

    public static JsonElement? Member(this JsonElement? parent, string name) =>
        parent is { } present && present.TryGetProperty(name, out JsonElement found) && found.ValueKind != JsonValueKind.Null
            ? found
            : null;

    public static JsonElement? Member(this JsonElement parent, string name) => ((JsonElement?)parent).Member(name);

    public static string Text(this JsonElement? value) => value?.GetString() ?? "";

    public static JsonElement[] Items(this JsonElement? value) => value is { } array ? [.. array.EnumerateArray()] : [];

    public static string[] Texts(this JsonElement? value) => [.. value.Items().Select(item => item.GetString() ?? "")];
}
