using System.Buffers;
using System.Collections;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>
/// Writes the fields that the creator of an object owns, straight from the record. The same set by
/// way of a JSON tree (<see cref="DocumentFields"/>) took a third of the time of a creation.
/// </summary>
internal static class CreatedFields
{
    /// <summary>
    /// The set in the format of <c>managedFields[].fieldsV1</c>. Empty if there is nothing to own.
    /// </summary>
    internal static RawJson Of(KindDefinition kind, HiveObject item)
    {
        var scratch = JsonScratch.Take();
        Utf8JsonWriter writer = scratch.Writer;
        var hasStatus = kind.FindSubResource("status") is not null;
        var blank = kind.Blank();
        writer.WriteStartObject();
        foreach (var field in kind.Schema.FieldsByName)
        {
            if (field.Name is "kind" or "apiVersion" || (hasStatus && field.Name == "status")) continue;
            if (field.Name == "metadata") Metadata(writer, item.Metadata);
            else Field(writer, field, item, blank);
        }
        writer.WriteEndObject();
        byte[] written = scratch.Written();
        scratch.Return();
        return written.Length == 2 ? default : new RawJson(written);
    }

    private static void Metadata(Utf8JsonWriter writer, ObjectMeta metadata)
    {
        var begun = false;
        foreach (var field in TypeSchema<ObjectMeta>.Instance.FieldsByName)
        {
            if (OwnableFields.IsIdentity(field.Name) || !field.IsWritten(metadata)) continue;
            if (!begun) writer.WriteStartObject("f:metadata");
            begun = true;
            Field(writer, field, metadata, null);
        }
        if (begun) writer.WriteEndObject();
    }

    /// <param name="blank">The owner in an empty object, if it exists there. The creator does not own what that has.</param>
    private static void Field(Utf8JsonWriter writer, FieldSchema field, object owner, object? blank)
    {
        var exists = blank is not null && field.IsWritten(blank);
        if (!field.IsWritten(owner) || (exists && field.Same(owner, blank!))) return;
        writer.WriteStartObject(field.OwnedName);
        var shape = field.Shape;
        if (shape.Kind is ShapeKind.Object or ShapeKind.Map or ShapeKind.List && !field.Attribute.Atomic)
        {
            Below(writer, shape, field, field.Get(owner)!, exists ? field.Get(blank!) : null);
        }
        writer.WriteEndObject();
    }

    /// <summary>Members below a value; none for one that is owned as a whole.</summary>
    private static void Below(Utf8JsonWriter writer, ValueShape shape, FieldSchema? field, object value, object? blank)
    {
        switch (shape.Kind)
        {
            case ShapeKind.Object when shape.Type is { } type && (!type.IsAtomic || field is { Attribute.Granular: true }):
                // See Place.OwnedIfAbsent.
                if (value is AzureFilePersistentVolumeSource share) value = share with { SecretNamespace = "written" };
                if (blank is null && type.FieldsByName.Any(inner => inner.IsWritten(value))) Itself(writer);
                foreach (var inner in type.FieldsByName) Field(writer, inner, value, blank);
                break;
            case ShapeKind.Map when value is IOrdinalMap { Count: > 0 } map:
                if (blank is null) Itself(writer);
                for (var i = 0; i < map.Count; i++)
                {
                    writer.WriteStartObject("f:" + map.KeyAt(i));
                    Below(writer, shape.Element!, null, map.ValueAt(i)!, null);
                    writer.WriteEndObject();
                }
                break;
            case ShapeKind.List when field?.Attribute.ListType is "map" or "set" && ((IEnumerable)value).Cast<object>().Any():
                if (blank is null) Itself(writer);
                Elements(writer, shape.Element!, field, (IEnumerable)value);
                break;
            default:
                break;
        }
    }

    private static void Itself(Utf8JsonWriter writer)
    {
        writer.WriteStartObject(".");
        writer.WriteEndObject();
    }

    private static void Elements(Utf8JsonWriter writer, ValueShape shape, FieldSchema field, IEnumerable list)
    {
        var isMap = field.Attribute.ListType == "map";
        // Items with the same key are owned as a whole, and have null here.
        var elements = new SortedDictionary<string, object?>(StringComparer.Ordinal);
        foreach (object item in list)
        {
            var name = isMap
                ? KeyOf(field, shape.Type!, item)
                : Place.ValueOf(item is int number ? JsonValue.Create(number) : JsonValue.Create((string)item));
            if (!elements.TryAdd(name, item)) elements[name] = null;
        }
        foreach (var (name, item) in elements)
        {
            writer.WriteStartObject(name);
            if (isMap && item is not null) Below(writer, shape, null, item, null);
            writer.WriteEndObject();
        }
    }

    /// <summary>As <see cref="Place.ElementOf"/>.</summary>
    private static string KeyOf(FieldSchema list, TypeSchema type, object item)
    {
        var buffer = new ArrayBufferWriter<byte>(64);
        using (var writer = new Utf8JsonWriter(buffer, HiveJson.WriterOptions))
        {
            writer.WriteStartObject();
            foreach (var key in list.MapKeys.Order(StringComparer.Ordinal))
            {
                if (!type.TryFind(key, out var field)) continue;
                if (field.IsWritten(item)) field.WriteJson(writer, item);
                else if (field.Attribute.Default is not null) writer.WriteString(key, field.Attribute.Default);
            }
            writer.WriteEndObject();
        }
        return "k:" + Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}
