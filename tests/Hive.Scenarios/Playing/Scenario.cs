using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Objects.Yaml;
using Hive.TestKit;

namespace Hive.Scenarios;

/// <summary>Steps that a user takes in one namespace. The README describes the format.</summary>
/// <param name="Topic">The name of its file, and of the file with its recording.</param>
/// <param name="Nodes">The number of its own nodes. Without any, its pods run on the shared node.</param>
/// <param name="Steps">The actions of each step.</param>
internal sealed record Scenario(string Topic, string Name, int Nodes, JsonObject[][] Steps)
{
    public static string Folder { get; } = Path.Combine(Tool.Repository, "tests", "Hive.Scenarios");

    public string FullName => $"{Topic}/{Name}";

    /// <summary>The steps as JSON, one in each line.</summary>
    public string Text { get; } = string.Join('\n', Steps.Select(step => string.Concat(step.Select(action => action.ToJsonString()))));

    /// <summary>Tells whether a recording was made of these steps.</summary>
    public string Digest => DigestOf($"{Nodes} {Text}");

    /// <summary>Whether the pattern in <c>HIVE_SCENARIOS</c> matches. Without one, all are selected.</summary>
    public bool IsSelected => Regex.IsMatch(FullName, Environment.GetEnvironmentVariable("HIVE_SCENARIOS") ?? "");

    public static IEnumerable<(string Topic, JsonNode Content)> Files() =>
        Directory.GetFiles(Path.Combine(Folder, "scenarios"), "*.yaml").Order(StringComparer.Ordinal)
            .Select(file => (Path.GetFileNameWithoutExtension(file), ReadFile(file)));

    public static Scenario[] Written() =>
        [.. Files().SelectMany(file => file.Content["scenarios"]!.AsObject().Select(entry => Of(file.Topic, entry.Key, entry.Value!)))];

    public static Scenario Of(string topic, string name, JsonNode steps)
    {
        JsonObject[][] all = [.. steps.AsArray().Select(step => OneOrMany(step!).Select(UsualObjects.ExpandAction).ToArray())];
        return all[0][0]["nodes"] is { } nodes ? new(topic, name, Number(nodes), all[1..]) : new(topic, name, 0, all);
    }

    public static JsonNode ReadFile(string file) => Parse(File.ReadAllText(Path.Combine(Folder, file)), file);

    public static JsonNode Parse(string yaml, string source)
    {
        YamlDocuments read = YamlReader.Read(yaml, new YamlBounds(1_000_000, 50, 1 << 22));
        return read.Documents is [{ } only] ? only : throw new InvalidDataException($"{source} is not one YAML document: {read}");
    }

    public static IEnumerable<JsonObject> OneOrMany(JsonNode value) =>
        value is JsonArray many ? many.Select(item => item!.AsObject()) : [value.AsObject()];

    public static int Number(JsonNode? value) => value is null ? 0 : (int)JsonNode.Parse(value.ToJsonString())!;

    public static string DigestOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..12];
}
