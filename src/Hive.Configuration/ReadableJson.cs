using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Configuration;

/// <summary>Writes JSON for people: indented, and with few escapes.</summary>
internal static class ReadableJson
{
    private static readonly JsonSerializerOptions Indented = new()
    {
        MaxDepth = DeepJson.Depth,
        WriteIndented = true,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static string Write(JsonNode node) => node.ToJsonString(Indented);
}
