using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Objects.Yaml;

namespace Hive.Api.Protocol;

/// <summary>A request body in YAML.</summary>
/// <param name="Json">Its first document.</param>
/// <param name="Duplicates">A message for each key that stands twice.</param>
public sealed record YamlBody(byte[] Json, IReadOnlyList<string> Duplicates)
{
    /// <summary>The error describes the place of a syntax error.</summary>
    public static Outcome<YamlBody> Read(ReadOnlyMemory<byte> yaml, YamlBounds bounds)
    {
        if (YamlText.Decode(yaml.Span) is not { } text)
        {
            return StatusErrors.BadRequest("error converting YAML to JSON: yaml: invalid UTF-8");
        }
        YamlDocuments read = YamlReader.Read(text, bounds, most: 1);
        if (read.Error is { } wrong) return StatusErrors.BadRequest($"error converting YAML to JSON: yaml: {Describe(wrong)}");
        JsonNode? document = read.Documents.Count > 0 ? read.Documents[0] : null;
        return new YamlBody(document is null ? "null"u8.ToArray() : HiveJson.WriteNode(document), [.. read.Duplicates.Select(Describe)]);
    }

    private static string Describe(YamlError error) => $"line {error.Line}: {error.Message}";
}
