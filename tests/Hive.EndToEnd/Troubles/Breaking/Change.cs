using System.Text.Json.Nodes;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>One write to an application.</summary>
/// <param name="Before">Null for a creation.</param>
/// <param name="After">Null for a deletion.</param>
internal sealed record Change(JsonObject? Before, JsonObject? After, string What)
{
    public JsonObject Target => (After ?? Before)!;

    /// <summary>The change as a JSON merge patch.</summary>
    public JsonNode Patch => Difference(Before, After)!;

    /// <summary>The site has another host, or none. Only its owner knows that this is wrong.</summary>
    public bool MovesHost => $"{RuleOf(Before)?["host"]}" != $"{RuleOf(After)?["host"]}";

    /// <summary>The site has another path. Its callers may be at fault, so a warning is the right answer.</summary>
    public bool MovesPath => PathOf(Before) != PathOf(After);

    public override string ToString() => $"{Target["kind"]}/{Target["metadata"]!["name"]}: {What}";

    private static JsonNode? RuleOf(JsonObject? ingress) => (ingress?["spec"]?["rules"] as JsonArray)?.FirstOrDefault();

    private static string PathOf(JsonObject? ingress)
    {
        JsonNode? path = (RuleOf(ingress)?["http"]?["paths"] as JsonArray)?.FirstOrDefault();
        return $"{path?["path"]} {path?["pathType"]}";
    }

    private static JsonNode? Difference(JsonNode? before, JsonNode? after)
    {
        if (before is not JsonObject old || after is not JsonObject made) return after?.DeepClone();
        return new JsonObject(old.Concat(made).Select(field => field.Key).Distinct()
            .Where(key => !JsonNode.DeepEquals(old[key], made[key]))
            .Select(key => KeyValuePair.Create(key, Difference(old[key], made[key]))));
    }
}
