using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Objects.Yaml;

namespace Hive.Commands.Applying;

/// <summary>Reads manifests as kubectl does: YAML documents or a sequence of JSON objects, with lists unpacked.</summary>
internal static class Manifests
{
    /// <summary>A file may contain many objects. The API server limits the size of each.</summary>
    private static readonly YamlBounds Bounds = new(Nodes: 5_000_000, ObjectLimits.Depth, Characters: 64 * 1024 * 1024);

    /// <summary>Reads all objects from files, folders (sorted by name) or standard input.</summary>
    /// <exception cref="UsageException">A source is missing or wrong, or all are empty.</exception>
    public static IReadOnlyList<Manifest> Load(IEnumerable<string> sources, bool isRecursive = false)
    {
        List<Manifest> all = [.. sources.SelectMany(source => source == "-"
            ? Read(StandardInput(), "standard input")
            : FilesOf(source, isRecursive).SelectMany(file => Read(File.ReadAllBytes(file), file)))];
        return all.Count > 0 ? all : throw new UsageException("the manifests contain no objects");
    }

    /// <summary>All objects of a text.</summary>
    /// <exception cref="UsageException">The text is wrong. The message contains the file and the place.</exception>
    public static IEnumerable<Manifest> Read(string text, string name) =>
        (JsonSequence(text) ?? YamlDocumentsOf(text, name)).Index().Where(document => document.Item is not null)
            .SelectMany(document => Unpack(document.Item, $"{name}: document {document.Index + 1}"));

    private static IEnumerable<Manifest> Read(byte[] bytes, string name) =>
        Read(YamlText.Decode(bytes) ?? throw new UsageException($"{name}: the text is neither UTF-8 nor UTF-16; save it as UTF-8"), name);

    private static byte[] StandardInput()
    {
        using Stream input = Console.OpenStandardInput();
        using var bytes = new MemoryStream();
        input.CopyTo(bytes);
        return bytes.ToArray();
    }

    private static IEnumerable<string> FilesOf(string source, bool isRecursive)
    {
        if (File.Exists(source)) return [source];
        if (!Directory.Exists(source)) throw new UsageException($"the file or folder \"{source}\" does not exist");
        FileSystemInfo[] entries = new DirectoryInfo(source).GetFileSystemInfos();
        return entries.OrderBy(entry => entry.Name, StringComparer.Ordinal).SelectMany(entry => entry switch
        {
            DirectoryInfo { LinkTarget: null } when isRecursive => FilesOf(Path.Combine(source, entry.Name), isRecursive),
            FileInfo { Extension: ".yaml" or ".yml" or ".json" } => [Path.Combine(source, entry.Name)],
            _ => [],
        });
    }

    /// <summary>Null if the text is not JSON. It may still be YAML.</summary>
    private static List<JsonNode?>? JsonSequence(string text)
    {
        if (!text.AsSpan().TrimStart().StartsWith('{')) return null;
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = ObjectLimits.Depth });
        var documents = new List<JsonNode?>();
        try
        {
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

    private static IReadOnlyList<JsonNode?> YamlDocumentsOf(string text, string name)
    {
        // kubectl ends the last line, so a block of text at the end of a file always has a line end.
        YamlDocuments read = YamlReader.Read(text.EndsWith('\n') ? text : text + "\n", Bounds);
        if (read.Error is { } wrong) throw new UsageException($"{name}: line {wrong.Line}, column {wrong.Column}: {wrong.Message}");
        foreach (YamlError twice in read.Duplicates)
        {
            Console.Error.WriteLine(TerminalText.Escape($"Warning: {name}: line {twice.Line}: {twice.Message}; the last value counts"));
        }
        return read.Documents;
    }

    /// <param name="list">The list that contains the document. Items without a kind have that of the list.</param>
    private static IEnumerable<Manifest> Unpack(JsonNode? document, string place, Manifest? list = null)
    {
        if (document is not JsonObject fields) throw new UsageException($"{place}: a manifest must be a mapping with apiVersion and kind");
        if (list is not null && fields["kind"] is null && fields["apiVersion"] is null)
        {
            (fields["apiVersion"], fields["kind"]) = (list.ApiVersion, list.Kind[..^"List".Length]);
        }
        string apiVersion = Text(fields, "apiVersion", place), kind = Text(fields, "kind", place);
        if (kind.EndsWith("List", StringComparison.Ordinal) && (kind == "List" || fields.ContainsKey("items")))
        {
            if (fields["items"] is not (null or JsonArray)) throw new UsageException($"{place}: items must be a list");
            var outer = new Manifest(fields, apiVersion, kind, "", "");
            return (fields["items"] as JsonArray ?? []).SelectMany((item, at) => Unpack(item, $"{place}: item {at + 1}", outer));
        }
        Decoded<PodTemplate> head =
            HiveJson.Read<PodTemplate>(HiveJson.WriteNode(new JsonObject { ["metadata"] = fields["metadata"]?.DeepClone() }));
        if (!head.Ok) throw new UsageException($"{place}: {WrongMetadata(fields["metadata"]) ?? head.Error}");
        return [new Manifest(fields, apiVersion, kind, head.Value.Metadata.Name, head.Value.Metadata.Namespace)];
    }

    private static string Text(JsonObject fields, string name, string place) =>
        fields[name] is JsonValue value && value.TryGetValue(out string? text) && text.Length > 0 ? text
            : throw new UsageException($"{place}: {name} {(fields[name] is null ? "is missing" : "must be a text that is not empty")}");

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
