using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Hive.Objects.Yaml;

/// <summary>
/// The manifests of one text, for the command line and the dashboard. They are read as kubectl reads
/// them: YAML documents or a sequence of JSON objects, with lists unpacked.
/// </summary>
/// <param name="Problem">The place and the cause of the first mistake. There are no objects then.</param>
public sealed record ManifestFile(IReadOnlyList<Manifest> Objects, IReadOnlyList<string> Warnings, string? Problem = null)
{
    /// <summary>A group, a version and a kind together. A list gives them to each item, so a long one would multiply.</summary>
    private const int LongestType = 400;

    public static ManifestFile Read(UserText text, YamlBounds bounds)
    {
        // kubectl ends the last line, so a block of text at the end of a file always has a line end.
        if (!text.Text.EndsWith('\n')) text = text with { Text = text.Text + "\n" };
        YamlDocuments read = text.IsExact && JsonSequence(text.Text, bounds) is { } json ? new(json, null) : YamlReader.Read(text, bounds);
        if (read.Error is { } wrong) return new([], [], $"line {wrong.Line}, column {wrong.Column}: {wrong.Message}");
        string[] warnings = [.. read.Duplicates.Select(twice => $"line {twice.Line}: {twice.Message}; the last value counts")];
        try
        {
            var documents = read.Documents.Index().Where(document => document.Item is not null);
            return new([.. documents.SelectMany(document => Unpack(document.Item, $"document {document.Index + 1}"))], warnings);
        }
        catch (FormatException mistake)
        {
            return new([], warnings, mistake.Message);
        }
    }

    /// <summary>Null if the text is not JSON within the bounds. It may still be YAML.</summary>
    private static List<JsonNode?>? JsonSequence(string text, YamlBounds bounds)
    {
        if (!text.AsSpan().TrimStart().StartsWith('{')) return null;
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = ObjectLimits.Depth });
        var documents = new List<JsonNode?>();
        try
        {
            if (CountNodes(reader) > bounds.Nodes) return null;
            while (reader.Read())
            {
                int begin = (int)reader.TokenStartIndex;
                reader.Skip();
                ReadOnlySpan<byte> one = bytes.AsSpan(begin..(int)reader.BytesConsumed);
                if (JsonTexts.Problem(one) is not null) return null;
                documents.Add(JsonNode.Parse(one, null, new() { AllowDuplicateProperties = false, MaxDepth = ObjectLimits.Depth }));
            }
            return documents;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Reads a copy of the reader, so the caller's stays where it is.</summary>
    private static int CountNodes(Utf8JsonReader reader)
    {
        int nodes = 0;
        while (reader.Read())
        {
            if (reader.TokenType is not (JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray)) nodes++;
        }
        return nodes;
    }

    /// <param name="list">The list that contains the document. Items without a kind have that of the list.</param>
    private static IEnumerable<Manifest> Unpack(JsonNode? document, string place, Manifest? list = null)
    {
        if (document is not JsonObject fields) throw new FormatException($"{place}: a manifest must be a mapping with apiVersion and kind");
        if (list is not null && fields["kind"] is null && fields["apiVersion"] is null)
        {
            (fields["apiVersion"], fields["kind"]) = (list.ApiVersion, list.Kind[..^"List".Length]);
        }
        string apiVersion = Text(fields, "apiVersion", place), kind = Text(fields, "kind", place);
        if (apiVersion.Length + kind.Length > LongestType) throw new FormatException($"{place}: apiVersion or kind is too long");
        if (kind.EndsWith("List", StringComparison.Ordinal) && (kind == "List" || fields.ContainsKey("items")))
        {
            if (fields["items"] is not (null or JsonArray)) throw new FormatException($"{place}: items must be a list");
            var outer = new Manifest(fields, apiVersion, kind, "", "");
            return (fields["items"] as JsonArray ?? []).SelectMany((item, at) => Unpack(item, $"{place}: item {at + 1}", outer));
        }
        Decoded<PodTemplate> head =
            HiveJson.Read<PodTemplate>(HiveJson.WriteNode(new JsonObject { ["metadata"] = fields["metadata"]?.DeepClone() }));
        if (!head.Ok) throw new FormatException($"{place}: {WrongMetadata(fields["metadata"]) ?? head.Error}");
        return [new Manifest(fields, apiVersion, kind, head.Value.Metadata.Name, head.Value.Metadata.Namespace)];
    }

    private static string Text(JsonObject fields, string name, string place) =>
        fields[name] is JsonValue value && value.TryGetValue(out string? text) && text.Length > 0 ? text
            : throw new FormatException($"{place}: {name} {(fields[name] is null ? "is missing" : "must be a text that is not empty")}");

    /// <summary>Explains the usual mistakes. Null for the others.</summary>
    private static string? WrongMetadata(JsonNode? metadata)
    {
        static bool IsNoText(JsonNode? value) => value is not null && value.GetValueKind() != JsonValueKind.String;
        if (metadata is not JsonObject fields) return "metadata must be a mapping";
        foreach (var (name, value) in fields)
        {
            if (name is "name" or "namespace" && IsNoText(value)) return $"metadata.{name} must be a text; put it in quotes";
            if (name is not ("labels" or "annotations") || value is null) continue;
            if (value is not JsonObject map) return $"metadata.{name} must be a mapping, with lines such as \"key: value\"";
            if (map.FirstOrDefault(pair => IsNoText(pair.Value)).Key is { } key)
            {
                return $"metadata.{name}.{key} must be a text; put it in quotes";
            }
        }
        return null;
    }
}
