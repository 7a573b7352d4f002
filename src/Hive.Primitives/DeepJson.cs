using System.Text.Json;
using System.Text.Json.Nodes;

namespace Hive.Primitives;

/// <summary>Reads JSON as deep as Hive stores it. The default of .NET is 64 levels, and the API server accepts more.</summary>
public static class DeepJson
{
    /// <summary>Enough for the deepest stored object within a list, an event or a review.</summary>
    public const int Depth = 256;

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = Depth };

    public static JsonNode? Parse(string json) => JsonNode.Parse(json, null, Options);

    public static JsonNode? Parse(ReadOnlySpan<byte> json) => JsonNode.Parse(json, null, Options);

    public static JsonDocument Document(string json) => JsonDocument.Parse(json, Options);

    public static JsonDocument Document(ReadOnlyMemory<byte> json) => JsonDocument.Parse(json, Options);

    public static JsonElement Element(ReadOnlySpan<byte> json) => JsonElement.Parse(json, Options);

    public static Utf8JsonReader Reader(ReadOnlySpan<byte> json) => new(json, new JsonReaderOptions { MaxDepth = Depth });
}
