using System.Text.Json.Nodes;

namespace Hive.Scenarios;

/// <summary>Expands short forms such as <c>{deployment: web, replicas: 2}</c> with the objects of <c>usual.yaml</c>.</summary>
internal static class UsualObjects
{
    private static readonly Dictionary<string, string> Templates =
        Scenario.ReadFile("usual.yaml").AsObject().ToDictionary(entry => entry.Key, entry => entry.Value!.ToJsonString());

    public static JsonObject ExpandAction(JsonObject action)
    {
        JsonObject expanded = action.DeepClone().AsObject();
        if (action.First() is ("create" or "apply", { } items)) expanded[0] = new JsonArray([.. Scenario.OneOrMany(items).Select(Expand)]);
        return expanded;
    }

    public static JsonObject Expand(JsonObject given)
    {
        JsonObject item = given.ContainsKey("apiVersion") ? given.DeepClone().AsObject() : FromTemplate(given);
        // Scenarios share a cluster, so each keeps its pods on its own nodes.
        if (PodSpecOf(item) is { } pod) (pod["nodeSelector"] ??= new JsonObject())["pool"] = "$pool";
        return item;
    }

    private static JsonObject FromTemplate(JsonObject given)
    {
        (string kind, JsonNode? name) = given.First();
        string template = Templates.GetValueOrDefault(kind) ?? throw new InvalidDataException($"usual.yaml has no \"{kind}\"");
        JsonObject item = JsonNode.Parse(template.Replace("$name", $"{name}", StringComparison.Ordinal))!.AsObject();
        (item["metadata"] ??= new JsonObject())["name"] ??= $"{name}";
        foreach ((string key, JsonNode? value) in given.Skip(1))
        {
            if (key == "podSpec") Merge(PodSpecOf(item)!, value!);
            else if (key == "container") Merge(PodSpecOf(item)!["containers"]![0]!, value!);
            else if (key == "image") Set(PodSpecOf(item)!["containers"]![0]!, key, value);
            else Set(key is "metadata" or "status" ? item : item["spec"] ?? item, key, value);
        }
        return item;
    }

    private static JsonNode? PodSpecOf(JsonNode? item) => item is not JsonObject map ? null
        : map.ContainsKey("containers") ? map : PodSpecOf(map["spec"] ?? map["template"] ?? map["jobTemplate"]);

    private static void Merge(JsonNode target, JsonNode patch)
    {
        foreach ((string key, JsonNode? value) in patch.AsObject()) Set(target, key, value);
    }

    private static void Set(JsonNode target, string key, JsonNode? value)
    {
        if (value is null) target.AsObject().Remove(key);
        else if (value is JsonObject && target[key] is JsonObject present) Merge(present, value);
        else target[key] = value.DeepClone();
    }
}
