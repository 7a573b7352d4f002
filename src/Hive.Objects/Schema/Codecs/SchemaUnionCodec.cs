using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Objects;

/// <summary>The alternative to a schema in a field with <see cref="FieldAttribute.Union"/>.</summary>
public enum SchemaUnion
{
    None,

    /// <summary>true allows any value, false allows none.</summary>
    Boolean,

    /// <summary>A list of schemas.</summary>
    Schemas,

    /// <summary>A list of names.</summary>
    Names,
}

/// <summary>
/// A JSON schema or an alternative such as <c>additionalProperties: true</c>. The value is kept as
/// JSON. The protobuf message has one field for each form; clients written in Go send custom
/// resource definitions in protobuf.
/// </summary>
internal sealed class SchemaUnionCodec(SchemaUnion other) : RawJsonCodec
{
    private const int BooleanSchema = 2;
    private const int ListSchema = 1;
    private const int ListItems = 2;

    private static TypeSchema<JSONSchemaProps> Schema => TypeSchema<JSONSchemaProps>.Instance;

    internal override void WriteProto(ReverseProtoWriter writer, int number, RawJson value)
    {
        var mark = writer.Position;
        switch (DeepJson.Parse(value.Utf8.Span))
        {
            case JsonArray list:
                for (var i = list.Count - 1; i >= 0; i--)
                {
                    if (other == SchemaUnion.Names) writer.WriteString(ListItems, list[i]?.ToString() ?? "");
                    else WriteSchema(writer, ListItems, list[i]);
                }
                break;
            case JsonObject schema:
                WriteSchema(writer, other == SchemaUnion.Boolean ? BooleanSchema : ListSchema, schema);
                if (other == SchemaUnion.Boolean) writer.WriteVarint(1, 1);
                break;
            case JsonValue flag when other == SchemaUnion.Boolean && flag.TryGetValue(out bool allowed):
                writer.WriteVarint(1, allowed ? 1UL : 0);
                break;
            default:
                break;
        }
        writer.CloseMessage(number, mark);
    }

    internal override RawJson ReadProtoValue(ref ProtoReader reader)
    {
        var message = reader.ReadMessage();
        var allowed = false;
        JsonNode? schema = null;
        var list = new JsonArray();
        while (message.TryReadTag(out var number))
        {
            if (other == SchemaUnion.Boolean && number == 1) allowed = message.ReadVarint() != 0;
            else if (number == (other == SchemaUnion.Boolean ? BooleanSchema : ListSchema)) schema = ReadSchema(ref message);
            else if (number == ListItems)
            {
                list.Add(other == SchemaUnion.Names ? JsonValue.Create(message.ReadString()) : ReadSchema(ref message));
            }
            else message.Skip();
        }
        return RawJson.FromText((schema ?? (other == SchemaUnion.Boolean ? JsonValue.Create(allowed) : list)).ToJsonString());
    }

    private static void WriteSchema(ReverseProtoWriter writer, int number, JsonNode? schema)
    {
        var mark = writer.Position;
        if (schema is not null && HiveJson.Read(Schema, System.Text.Encoding.UTF8.GetBytes(schema.ToJsonString())) is { Ok: true } read)
        {
            Schema.WriteProto(writer, read.Value);
        }
        writer.CloseMessage(number, mark);
    }

    private static JsonNode ReadSchema(ref ProtoReader message)
    {
        var inner = message.ReadMessage();
        return HiveJson.ToNode(Schema.ReadProto(ref inner, null));
    }
}
