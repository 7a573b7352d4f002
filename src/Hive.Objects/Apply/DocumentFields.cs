using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>The fields that a document sets, and those in which two documents differ.</summary>
internal static class DocumentFields
{
    /// <summary>The fields that a manager owns after it has applied this value.</summary>
    internal static FieldSet Of(JsonNode? value, Place place) => Applied(new Part("", value, place, IsDeclared: true));

    /// <summary>The fields that <paramref name="after"/> adds or changes, and those that it lacks.</summary>
    internal static (FieldSet Changed, FieldSet Removed) Compare(JsonNode? before, JsonNode? after, Place place)
    {
        if (JsonNode.DeepEquals(before, after)) return (FieldSet.Empty, FieldSet.Empty);
        Dictionary<string, Part> old = place.PartsOf(before).ToDictionary(part => part.Element, StringComparer.Ordinal);
        Part[] parts = place.PartsOf(after);
        bool IsLeaf(JsonNode? value) => value is not null && !place.Divides(value);
        bool isReplaced = old.Count + parts.Length == 0 || IsLeaf(before) || IsLeaf(after);
        List<KeyValuePair<string, FieldSet>> changed = [], removed = [];
        foreach (Part part in parts)
        {
            (FieldSet inner, FieldSet gone) = old.Remove(part.Element, out Part was)
                ? Compare(was.Value, part.Value, was.Place.IsAtomic ? was.Place : part.Place)
                : (Everything(part), FieldSet.Empty);
            changed.Add(KeyValuePair.Create(part.Element, inner));
            removed.Add(KeyValuePair.Create(part.Element, gone));
        }
        removed.AddRange(old.Select(pair => KeyValuePair.Create(pair.Key, Everything(pair.Value))));
        return (FieldSet.Node(isReplaced, changed), FieldSet.Node(false, removed));
    }

    /// <summary>A declared field with content is not owned itself, so that its other parts can have other owners.</summary>
    private static FieldSet Applied(Part part)
    {
        bool isMember = !part.IsDeclared || !part.Place.Divides(part.Value) || part.Value is JsonObject { Count: 0 };
        return FieldSet.Node(isMember, part.Place.PartsOf(part.Value).Select(inner => KeyValuePair.Create(inner.Element, Applied(inner))));
    }

    private static FieldSet Everything(Part part)
    {
        var parts = part.Place.PartsOf(part.Value).Select(inner => KeyValuePair.Create(inner.Element, Everything(inner)));
        return FieldSet.Node(true, parts.Concat(part.Place.OwnedIfAbsent.Select(name => KeyValuePair.Create(name, FieldSet.Leaf))));
    }
}
