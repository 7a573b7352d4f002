using System.Text.Json.Nodes;

namespace Hive.Releases;

/// <summary>Compares answers in JSON.</summary>
internal static class Answers
{
    /// <summary>
    /// The first place at which an answer lacks or changes a part of the expected one. Null if there
    /// is none. An object may have more fields, because later releases add some.
    /// </summary>
    public static string? Difference(JsonNode? expected, JsonNode? actual, string place = "") => (expected, actual) switch
    {
        (JsonObject fields, JsonObject others) =>
            First(fields.Select(field => Difference(field.Value, others[field.Key], $"{place}.{field.Key}"))),
        (JsonArray items, JsonArray others) =>
            First(items.Zip(others).Select((pair, i) => Difference(pair.First, pair.Second, $"{place}[{i}]")))
                ?? (items.Count == others.Count ? null : $"{place} has {others.Count} items, not {items.Count}"),
        _ => JsonNode.DeepEquals(expected, actual) ? null : $"{place} is {Shown(actual)}, not {Shown(expected)}",
    };

    /// <summary>The pairs in the answer to a range request, by key.</summary>
    public static JsonObject Pairs(JsonNode range) => new((range["kvs"] as JsonArray ?? [])
        .Select(pair => KeyValuePair.Create(QueenClient.Text(pair!["key"]), (JsonNode?)pair.DeepClone())));

    /// <summary>The first key that is not exactly the same in both sets of pairs. Null if there is none.</summary>
    public static string? DifferentPair(JsonObject expected, JsonObject actual) =>
        expected.Concat(actual).Select(pair => pair.Key).FirstOrDefault(key => !JsonNode.DeepEquals(expected[key], actual[key])) is { } key
            ? $"{key} is {Shown(actual[key])}, not {Shown(expected[key])}"
            : null;

    private static string? First(IEnumerable<string?> differences) => differences.FirstOrDefault(difference => difference is not null);

    private static string Shown(JsonNode? value) => value?.ToJsonString() ?? "missing";
}
