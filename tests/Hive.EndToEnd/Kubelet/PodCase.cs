using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects.Yaml;
using Hive.TestKit;

namespace Hive.EndToEnd.Kubelet;

/// <summary>A pod, and the steps that a client takes with it. <c>pods.yaml</c> describes the format.</summary>
internal sealed class PodCase(JsonObject entry)
{
    public static IReadOnlyList<PodCase> Written => [.. Read("pods.yaml").Select(item => new PodCase(item!.AsObject()))];

    public string Name { get; } = $"{entry["name"]}";

    /// <summary>Changes with the case, so that an outdated answer is not used.</summary>
    public string Key { get; } = $"{entry["name"]} {HashOf(entry)}";

    public IEnumerable<KeyValuePair<string, JsonNode?>> Steps => entry["steps"] is JsonArray steps
        ? steps.Select(step => step!.AsObject().Single())
        : [new("until", "phase: (Succeeded|Failed)")];

    public static string PathOf(string file) => Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Kubelet", file);

    public static JsonArray Read(string file)
    {
        var bounds = new YamlBounds(100_000, 50, 1 << 20);
        var read = YamlReader.Read(File.ReadAllText(PathOf(file)), bounds);
        return read.Documents is [JsonArray items] ? items : throw new InvalidDataException($"{file} is no list: {read}");
    }

    public JsonObject ToPod(string node)
    {
        JsonObject spec = Part("pod");
        spec["nodeName"] = node;
        spec["restartPolicy"] ??= "Never";
        spec["automountServiceAccountToken"] ??= false;
        spec["initContainers"] = new JsonArray([.. Containers("init")]);
        spec["containers"] = new JsonArray([Container("main", Part("main")), .. Containers("others")]);
        JsonObject metadata = Part("metadata");
        metadata["name"] = Name;
        return new JsonObject { ["apiVersion"] = "v1", ["kind"] = "Pod", ["metadata"] = metadata, ["spec"] = spec };
    }

    public override string ToString() => entry.ToJsonString();

    private static string HashOf(JsonObject entry) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(entry.ToJsonString())), 0, 4);

    private static JsonObject Container(string name, JsonObject fields)
    {
        fields["name"] = name;
        fields["image"] ??= ComparedImage.Name;
        if (!fields.Remove("script", out JsonNode? script)) return fields;
        string escaped = $"{script}".Replace("$", "$$", StringComparison.Ordinal);
        fields["command"] = new JsonArray("sh", "-c", $"exec 2>&1; . /functions.sh; {escaped}");
        return fields;
    }

    private IEnumerable<JsonObject> Containers(string part) =>
        Part(part).Select(pair => Container(pair.Key, pair.Value!.DeepClone().AsObject()));

    private JsonObject Part(string name) => entry[name]?.DeepClone().AsObject() ?? [];
}
