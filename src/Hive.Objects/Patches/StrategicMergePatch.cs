using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>
/// Strategic merge patch: a merge patch that uses the schema to decide which lists to merge and by
/// which key. Directives: <c>$patch</c> (replace, delete), <c>$retainKeys</c>,
/// <c>$setElementOrder/FIELD</c>, <c>$deleteFromPrimitiveList/FIELD</c>.
/// </summary>
public static class StrategicMergePatch
{
    private const int ShownCharacters = 256;
    internal const string PatchDirective = "$patch";
    internal const string RetainKeys = "$retainKeys";
    internal const string OrderPrefix = "$setElementOrder/";
    internal const string DeletePrefix = "$deleteFromPrimitiveList/";

    public static PatchOutcome Apply(JsonObject document, ReadOnlyMemory<byte> patch, TypeSchema schema) =>
        PatchOutcome.Run(document, patch, (target, parsed) => parsed switch
        {
            null => target,
            JsonObject changes => MergeObject((JsonObject)target, changes, schema),
            _ => throw new PatchException(PatchFailure.Malformed, "error decoding patch: a strategic merge patch must be a JSON object"),
        });

    private static JsonObject MergeObject(JsonObject original, JsonObject patch, TypeSchema? schema)
    {
        if (patch.TryGetPropertyValue(PatchDirective, out var directive))
        {
            switch (TextOf(directive))
            {
                case "replace": return Stripped(patch);
                case "delete": return [];
                case var other: throw Bad($"unknown patch type found: {other}");
            }
        }
        if (patch[RetainKeys] is JsonArray retained) Retain(original, patch, retained);
        foreach (var (name, value) in patch)
        {
            if (name.StartsWith(DeletePrefix, StringComparison.Ordinal) && value is JsonArray gone)
            {
                DeleteValues(original, name[DeletePrefix.Length..], gone);
            }
        }
        var orders = new List<(string Field, JsonArray Wanted, string? Key, Dictionary<string, int> Before)>();
        foreach (var (name, value) in patch)
        {
            if (!name.StartsWith(OrderPrefix, StringComparison.Ordinal)) continue;
            var field = name[OrderPrefix.Length..];
            var key = KeyOf(schema, field);
            orders.Add((field, value as JsonArray ?? throw Bad($"{name} must be a list"), key,
                ElementKeys.Places(original[field] as JsonArray ?? [], key)));
        }
        foreach (var (name, value) in patch)
        {
            if (value is not null && !name.StartsWith('$')) MergeField(original, name, value, schema);
        }
        original.RemoveAll(patch.Where(pair => pair.Value is null && !pair.Key.StartsWith('$')).Select(pair => pair.Key)
            .ToHashSet(StringComparer.Ordinal));
        foreach (var (field, wanted, key, before) in orders)
        {
            if (original[field] is JsonArray list) ElementOrder.Arrange(list, wanted, before, key);
        }
        return original;
    }

    private static void MergeField(JsonObject original, string name, JsonNode value, TypeSchema? schema)
    {
        FieldSchema? field = null;
        schema?.TryFind(name, out field);
        original.TryGetPropertyValue(name, out var current);
        if (value is JsonObject changes)
        {
            var into = field is { IsReplacedByPatch: true } ? [] : current as JsonObject ?? [];
            var merged = MergeObject(into, changes, field?.Shape.Kind == ShapeKind.Object ? field.Shape.Type : null);
            if (!ReferenceEquals(merged, current)) original[name] = merged;
        }
        // A new list is taken as it is, so two of its items may have the same key, such as one port number for TCP and UDP.
        else if (value is JsonArray items && field is { MergesByPatch: true } && current is JsonArray { Count: > 0 } present)
        {
            original[name] = MergeList(present, items, field);
        }
        else
        {
            original[name] = value is JsonArray whole ? StrippedList(whole) : value.DeepClone();
        }
    }

    private static JsonArray MergeList(JsonArray original, JsonArray patch, FieldSchema field)
    {
        if (field.Attribute.MergeKey is not { } key) return Union(original, patch);
        var replaces = patch.Any(item => item is JsonObject element && TextOf(element[PatchDirective]) == "replace");
        // If one element of the patch is a "replace" directive, the other elements are the complete new list.
        if (replaces)
        {
            return new JsonArray([.. patch.OfType<JsonObject>().Where(element => !element.ContainsKey(PatchDirective))
                .Select(element => (JsonNode)Stripped(element))]);
        }
        var deleted = new HashSet<string>(StringComparer.Ordinal);
        var changes = new List<(string Key, JsonObject Element)>();
        foreach (var item in patch)
        {
            if (item is not JsonObject element) throw Bad($"an element of {field.Name} is no object");
            if (!element.ContainsKey(key)) throw Bad($"map: {Excerpt(element)} does not contain declared merge key: {key}");
            var identity = ElementKeys.Of(element, key);
            if (TextOf(element[PatchDirective]) == "delete") deleted.Add(identity);
            else changes.Add((identity, element));
        }
        var merged = original.TakeAll().Where(item => !deleted.Contains(ElementKeys.Of(item, key))).ToList();
        Dictionary<string, int> before = ElementKeys.Places(merged, key), places = new(before, StringComparer.Ordinal);
        foreach (var (identity, element) in changes)
        {
            if (places.TryGetValue(identity, out var at) && merged[at] is JsonObject existing)
            {
                merged[at] = MergeObject(existing, element, field.Shape.Element!.Type);
                continue;
            }
            places.TryAdd(identity, merged.Count);
            merged.Add(MergeObject([], element, field.Shape.Element!.Type));
        }
        return Ordered(merged, changes.Select(change => (JsonNode?)change.Element), before, key);
    }

    /// <summary>New elements come first, unless the patch names an existing one before them.</summary>
    private static JsonArray Ordered(List<JsonNode?> merged, IEnumerable<JsonNode?> patch, Dictionary<string, int> before, string? key)
    {
        var list = new JsonArray([.. merged]);
        ElementOrder.Arrange(list, patch, before, key);
        return list;
    }

    private static JsonArray Union(JsonArray original, JsonArray patch)
    {
        var before = ElementKeys.Places(original, null);
        var all = original.TakeAll().Concat(patch.Select(item => item?.DeepClone()));
        return Ordered([.. all.DistinctBy(item => ElementKeys.Of(item, null))], patch, before, null);
    }

    private static void Retain(JsonObject original, JsonObject patch, JsonArray retained)
    {
        var keys = retained.Select(TextOf).ToHashSet(StringComparer.Ordinal);
        foreach (var (name, value) in patch)
        {
            if (!name.StartsWith('$') && value is not null && !keys.Contains(name))
            {
                throw Bad("keys in the patch don't match the $retainKeys list");
            }
        }
        original.RemoveAll(original.Select(pair => pair.Key).Where(name => !keys.Contains(name)).ToHashSet(StringComparer.Ordinal));
    }

    private static void DeleteValues(JsonObject original, string field, JsonArray gone)
    {
        if (original[field] is not JsonArray list) return;
        var values = ElementKeys.Places(gone, null);
        list.AddAll(list.TakeAll().Where(item => !values.ContainsKey(ElementKeys.Of(item, null))));
    }

    private static string? KeyOf(TypeSchema? schema, string name) =>
        schema is not null && schema.TryFind(name, out var field) ? field.Attribute.MergeKey : null;

    // A new object must not contain directives or nulls, so they are removed.
    private static JsonObject Stripped(JsonObject value)
    {
        var result = new JsonObject();
        foreach (var (name, item) in value)
        {
            if (name.StartsWith('$') || item is null) continue;
            result[name] = item switch
            {
                JsonObject inner => Stripped(inner),
                JsonArray list => StrippedList(list),
                _ => item.DeepClone(),
            };
        }
        return result;
    }

    private static JsonArray StrippedList(JsonArray list) => new([.. list
        .Where(item => item is not JsonObject element || TextOf(element[PatchDirective]) is not ("delete" or "replace"))
        .Select(item => item is JsonObject element ? Stripped(element) : item?.DeepClone())]);

    private static string Excerpt(JsonObject element)
    {
        var text = element.ToJsonString();
        return text.Length > ShownCharacters ? text[..ShownCharacters] + "..." : text;
    }

    private static string? TextOf(JsonNode? node) => node is JsonValue value && value.TryGetValue<string>(out var text) ? text : null;

    private static PatchException Bad(string message) => new(PatchFailure.Malformed, message);
}
