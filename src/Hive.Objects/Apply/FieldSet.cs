using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Objects;

/// <summary>
/// A set of fields of an object, stored as a tree of path elements: <c>f:name</c> for a field or
/// key, <c>k:{"name":"web"}</c> for an element of a keyed list, <c>v:"x"</c> for a value of a set.
/// A node can be a member of the set, have members below it, or both.
/// </summary>
internal sealed class FieldSet
{
    private static readonly SortedDictionary<string, FieldSet> None = new(StringComparer.Ordinal);

    // Most nodes are leaves, which share one empty map.
    private SortedDictionary<string, FieldSet> _children = None;

    /// <summary>Whether the field at this node is in the set.</summary>
    internal bool Member { get; private init; }

    internal IReadOnlyDictionary<string, FieldSet> Children => _children;

    internal bool IsEmpty => !Member && _children.Count == 0;

    internal static FieldSet Empty { get; } = new();

    internal static FieldSet Leaf { get; } = new() { Member = true };

    internal static FieldSet Node(bool member, IEnumerable<KeyValuePair<string, FieldSet>> children)
    {
        var node = new FieldSet { Member = member };
        foreach (var (element, child) in children)
        {
            if (child.IsEmpty) continue;
            if (ReferenceEquals(node._children, None)) node._children = new SortedDictionary<string, FieldSet>(StringComparer.Ordinal);
            node._children[element] = child;
        }
        return node;
    }

    internal FieldSet? Find(string element) => _children.GetValueOrDefault(element);

    internal FieldSet Union(FieldSet other) => IsEmpty ? other : other.IsEmpty ? this : Node(Member || other.Member,
        _children.Keys.Union(other._children.Keys, StringComparer.Ordinal)
            .Select(element => KeyValuePair.Create(element, (Find(element) ?? Empty).Union(other.Find(element) ?? Empty))));

    internal FieldSet Except(FieldSet other) => IsEmpty || other.IsEmpty ? this : Node(Member && !other.Member,
        _children.Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Except(other.Find(pair.Key) ?? Empty))));

    internal FieldSet Intersect(FieldSet other) => IsEmpty || other.IsEmpty ? Empty : Node(Member && other.Member,
        other._children.Select(pair => KeyValuePair.Create(pair.Key, (Find(pair.Key) ?? Empty).Intersect(pair.Value))));

    /// <summary>Every member as a readable path: <c>.spec.containers[name="web"].image</c>.</summary>
    internal IEnumerable<string> Paths(string prefix = "")
    {
        if (Member) yield return prefix;
        foreach (var (element, child) in _children)
        {
            foreach (var path in child.Paths(prefix + Shown(element))) yield return path;
        }
    }

    /// <summary>The set in the format of <c>managedFields[].fieldsV1</c>.</summary>
    internal JsonObject ToJson()
    {
        var result = new JsonObject();
        if (Member && _children.Count > 0) result["."] = new JsonObject();
        foreach (var (element, child) in _children) result[element] = child.ToJson();
        return result;
    }

    internal static FieldSet FromJson(JsonNode? node)
    {
        if (node is not JsonObject map) return Empty;
        return Root(map, isRoot: true);
    }

    private static FieldSet Root(JsonObject map, bool isRoot)
    {
        var children = map.Where(pair => pair.Key != "." && pair.Value is JsonObject)
            .Select(pair => KeyValuePair.Create(pair.Key, Root((JsonObject)pair.Value!, isRoot: false)));
        return Node(map.ContainsKey(".") || (!isRoot && map.Count == 0), children);
    }

    internal static string Shown(string element)
    {
        if (element.StartsWith("f:", StringComparison.Ordinal)) return "." + element[2..];
        if (element.StartsWith("v:", StringComparison.Ordinal)) return $"[={element[2..]}]";
        var keys = DeepJson.Parse(element[2..]) as JsonObject ?? [];
        return $"[{string.Join(",", keys.Select(pair => $"{pair.Key}={pair.Value?.ToJsonString()}"))}]";
    }
}
