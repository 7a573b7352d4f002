using System.Text.Json.Nodes;

namespace Hive.Diagnoses;

/// <summary>Tests of changed fields.</summary>
internal static class Fields
{
    /// <summary>True if the path has one of these field names as a step.</summary>
    public static bool Has(FieldChange change, params string[] names) => names.Any(name =>
        change.Path.EndsWith($".{name}", StringComparison.Ordinal) || change.Path.Contains($".{name}.", StringComparison.Ordinal)
        || change.Path.Contains($".{name}[", StringComparison.Ordinal));

    /// <summary>True if the change is at a path, below it, or replaces something that holds it.</summary>
    public static bool Touches(FieldChange change, string path) => IsWithin(change.Path, path) || IsWithin(path, change.Path);

    /// <summary>True if the change brings in a value, in a field whose path contains <paramref name="field"/>.</summary>
    public static bool Introduces(FieldChange change, string value, string field = "") =>
        Holds(change.Path, change.After, value, field) && !Holds(change.Path, change.Before, value, field);

    /// <summary>The text of a string or a number. Null for anything else.</summary>
    public static string? Text(JsonNode? value) => (value as JsonValue)?.ToString();

    /// <summary>True if a quantity is lower than before, or is new.</summary>
    public static bool Lowers(FieldChange change) => change.After is not null
        && !(Quantity.TryParse(Text(change.Before) ?? "", out Quantity before) && Quantity.TryParse(Text(change.After) ?? "", out var after)
            && after >= before);

    /// <summary>True if a quantity is higher than before, or is new.</summary>
    public static bool Raises(FieldChange change) =>
        change.After is not null && (change.Before is null || Lowers(new FieldChange(change.Path, change.After, change.Before)));

    /// <summary>The labels at a path as they were before a change.</summary>
    public static StringMap Before(StringMap labels, string path, IEnumerable<FieldChange> changes)
    {
        foreach (FieldChange change in changes)
        {
            if (change.Path == path)
            {
                labels = StringMap.FromPairs((change.Before as JsonObject ?? []).Select(
                    pair => KeyValuePair.Create(pair.Key, Text(pair.Value) ?? "")));
            }
            else if (IsWithin(change.Path, path))
            {
                string key = change.Path[(path.Length + 1)..];
                labels = Text(change.Before) is { } value ? labels.With(key, value) : labels.Without(key);
            }
        }
        return labels;
    }

    private static bool IsWithin(string path, string outer) =>
        path.StartsWith(outer, StringComparison.Ordinal) && (path.Length == outer.Length || path[outer.Length] is '.' or '[');

    private static bool Holds(string path, JsonNode? node, string value, string field) => node switch
    {
        JsonObject fields => fields.Any(pair => Holds($"{path}.{pair.Key}", pair.Value, value, field)),
        JsonArray items => items.Any(item => Holds(path, item, value, field)),
        _ => Text(node) == value && path.Contains(field, StringComparison.OrdinalIgnoreCase),
    };
}
