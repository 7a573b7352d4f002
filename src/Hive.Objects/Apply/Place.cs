using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Objects;

/// <summary>A field of an object or an item of a list, with its name in a <see cref="FieldSet"/>.</summary>
/// <param name="IsDeclared">True for a field that the schema names. False for a key of a map, and for an item.</param>
internal readonly record struct Part(string Element, JsonNode? Value, Place Place, bool IsDeclared);

/// <summary>
/// The schema at one place of a document, as far as field ownership needs it. Inside a custom
/// resource, <paramref name="Custom"/> holds the schema. Without any schema, objects are merged and
/// lists are replaced.
/// </summary>
/// <param name="IsOpen">This place, or one above it, preserves unknown fields.</param>
internal readonly record struct Place(ValueShape? Shape, FieldSchema? Field, StructuralSchema? Custom = null, bool IsOpen = false)
{
    private static readonly JsonSerializerOptions Compact = new() { Encoder = HiveJson.WriterOptions.Encoder, MaxDepth = DeepJson.Depth };
    private static readonly ValueShape Resource = new(ShapeKind.Object, type: static () => TypeSchema<CustomObject>.Instance);
    private static readonly Place Whole = new(new ValueShape(ShapeKind.Raw), null);

    internal static Place Root(TypeSchema schema) => schema is CustomSchema custom
        ? new Place(Resource, null, custom.Root, custom.Root.PreservesUnknown)
        : new Place(new ValueShape(ShapeKind.Object, type: () => schema), null);

    /// <summary>The schema says that the value has one owner as a whole.</summary>
    internal bool IsAtomic => Field is { Attribute.Atomic: true } || Shape?.Kind == ShapeKind.Raw
        || (Shape?.Type is { IsAtomic: true } && Field is not { Attribute.Granular: true }) || Custom?.MapType == "atomic";

    internal bool IsKeyedList => (Custom?.ListType ?? Field?.Attribute.ListType) == "map";

    internal bool IsSet => (Custom?.ListType ?? Field?.Attribute.ListType) == "set";

    /// <summary>The fields of the object at this place that Kubernetes writes as null if absent, so that they have an owner.</summary>
    internal string[] OwnedIfAbsent => Shape?.Type?.Type.Name switch
    {
        nameof(AzureFilePersistentVolumeSource) => ["f:secretNamespace"],
        nameof(PodCondition) or nameof(JobCondition) or nameof(PersistentVolumeClaimCondition) =>
            ["f:lastProbeTime", "f:lastTransitionTime"],
        nameof(NodeCondition) => ["f:lastHeartbeatTime", "f:lastTransitionTime"],
        _ => [],
    };

    /// <summary>True if an object at this place may have fields that the schema does not name.</summary>
    internal bool TakesAnyKey => Custom is { } custom
        ? IsOpen || custom.Values is not null || custom.AllowsAnyValue || custom.Properties.Count == 0
        : Shape?.Kind != ShapeKind.Object;

    /// <summary>True if the parts of this value can have different owners.</summary>
    internal bool Divides(JsonNode? value) => !IsAtomic && (value is JsonObject || (value is JsonArray && (IsKeyedList || IsSet)));

    internal bool Declares(string name) => Shape?.Type?.TryFind(name, out _) == true || Custom?.Properties.ContainsKey(name) == true;

    /// <summary>The place of a property of this object.</summary>
    internal Place Property(string name)
    {
        if (Shape?.Type is { } type && type.TryFind(name, out var field)) return new Place(field.Shape, field);
        if ((Custom?.Properties.GetValueOrDefault(name) ?? Custom?.Values) is { } below) return Below(below);
        return Shape?.Kind == ShapeKind.Map ? new Place(Shape.Element, null) : default;
    }

    /// <summary>The place of an item of this list.</summary>
    internal Place Item() => Custom?.Items is { } items ? Below(items) : new Place(Shape?.Element, null);

    /// <summary>The parts of a value. Items with the same key, which only an update can store, are one atomic part.</summary>
    internal Part[] PartsOf(JsonNode? value)
    {
        if (!Divides(value)) return [];
        Place own = this;
        if (value is JsonObject map)
        {
            return [.. map.Select(pair => new Part("f:" + pair.Key, pair.Value, own.Property(pair.Key), own.Declares(pair.Key)))];
        }
        Place item = IsSet ? Whole : Item();
        return [.. ((JsonArray)value!).GroupBy(ElementOf, StringComparer.Ordinal).Select(equal => equal.Skip(1).Any()
            ? new Part(equal.Key, new JsonArray([.. equal.Select(one => one?.DeepClone())]), Whole, IsDeclared: false)
            : new Part(equal.Key, equal.First(), item, IsDeclared: false))];
    }

    /// <summary>The path element of an item of this list. A key that the item leaves out has its default.</summary>
    internal string ElementOf(JsonNode? item)
    {
        if (!IsKeyedList || item is not JsonObject fields) return ValueOf(item);
        var keys = new JsonObject();
        foreach (var key in (Custom?.MapKeys ?? Field!.MapKeys).Order(StringComparer.Ordinal))
        {
            if ((fields[key]?.DeepClone() ?? Item().Property(key).Default()) is { } value) keys[key] = value;
        }
        return "k:" + keys.ToJsonString(Compact);
    }

    internal static string ValueOf(JsonNode? item) => "v:" + (item?.ToJsonString(Compact) ?? "null");

    private JsonNode? Default() =>
        Custom?.Default?.DeepClone() ?? (Field?.Attribute.Default is { } text ? JsonValue.Create(text) : null);

    private Place Below(StructuralSchema schema) =>
        new(schema.IsEmbedded ? Resource : null, null, schema, IsOpen || schema.PreservesUnknown);
}
