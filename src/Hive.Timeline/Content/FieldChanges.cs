using System.Text.Json.Nodes;

namespace Hive.Timeline;

/// <summary>Finds the fields in which two JSON values differ.</summary>
public static class FieldChanges
{
    /// <summary>Fields that identify an item of a list, in the order in which they are tried.</summary>
    private static readonly string[] Keys = ["name", "mountPath", "containerPort", "port", "host", "path", "key", "type"];

    /// <summary>
    /// The changes of what users set in an object. The values of a Secret are hidden, and the copy
    /// that <c>kubectl apply</c> keeps in an annotation is left out.
    /// </summary>
    public static IReadOnlyList<FieldChange> OfObject(JsonObject before, JsonObject after)
    {
        (JsonObject left, JsonObject right) = ObjectContent.Shown(ObjectContent.Of(before), ObjectContent.Of(after));
        foreach (JsonObject metadata in new[] { left, right }.Select(side => side["metadata"]).OfType<JsonObject>())
        {
            if (metadata["annotations"] is not JsonObject annotations) continue;
            annotations.Remove(Objects.LastApplied.Annotation);
            if (annotations.Count == 0) metadata.Remove("annotations");
        }
        return Between(left, right);
    }

    /// <summary>The items of a list are matched by their names if they have any, and by their positions otherwise.</summary>
    public static IReadOnlyList<FieldChange> Between(JsonNode? before, JsonNode? after)
    {
        var changes = new List<FieldChange>();
        Compare("", before, after, changes);
        return changes;
    }

    private static void Compare(string path, JsonNode? before, JsonNode? after, List<FieldChange> changes)
    {
        if (JsonNode.DeepEquals(before, after)) return;
        int found = changes.Count;
        if (before is JsonObject left && after is JsonObject right)
        {
            foreach (string name in left.Select(field => field.Key).Union(right.Select(field => field.Key)).Order(StringComparer.Ordinal))
            {
                Compare($"{path}.{name}", left[name], right[name], changes);
            }
        }
        else if (before is JsonArray from && after is JsonArray to) CompareLists(path, from, to, changes);
        // Lists that differ only in their order, and all other values, are one change.
        if (changes.Count == found) changes.Add(new FieldChange(path.Length == 0 ? "." : path, before?.DeepClone(), after?.DeepClone()));
    }

    private static void CompareLists(string path, JsonArray from, JsonArray to, List<FieldChange> changes)
    {
        foreach (string key in Keys)
        {
            if (ByKey(from, key) is not { } left || ByKey(to, key) is not { } right) continue;
            // One port that got another number is a changed field, not a removed and an added item.
            if (key != "name" && from.Count == to.Count) break;
            foreach (string name in left.Keys.Union(right.Keys))
            {
                Compare($"{path}[{name}]", left.GetValueOrDefault(name), right.GetValueOrDefault(name), changes);
            }
            return;
        }
        if (from.Count != to.Count) return;
        for (int at = 0; at < from.Count; at++) Compare($"{path}[{at}]", from[at], to[at], changes);
    }

    /// <summary>Null unless each item has its own value of the key.</summary>
    private static OrderedDictionary<string, JsonNode?>? ByKey(JsonArray items, string key)
    {
        var named = new OrderedDictionary<string, JsonNode?>(StringComparer.Ordinal);
        return items.All(item => (item as JsonObject)?[key] is JsonValue name && named.TryAdd(name.ToString(), item)) ? named : null;
    }
}
