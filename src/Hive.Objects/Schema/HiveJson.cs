using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>
/// Reads and writes JSON of schema types. Use it for objects that Hive stored itself; request
/// bodies go through <see cref="BodyReader"/>.
/// </summary>
public static class HiveJson
{
    /// <summary>Compact output that escapes only the characters for which JSON requires it.</summary>
    public static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        SkipValidation = true,
        MaxDepth = ObjectLimits.StoredDepth,
    };

    internal static readonly JsonReaderOptions ReaderOptions = new()
    {
        MaxDepth = ObjectLimits.StoredDepth,
        CommentHandling = JsonCommentHandling.Disallow,
    };

    /// <summary>The value as UTF-8 JSON, without a line break at the end.</summary>
    public static byte[] Write(object value)
    {
        var scratch = JsonScratch.Take();
        Write(scratch.Writer, value);
        byte[] written = scratch.Written();
        scratch.Return();
        return written;
    }

    public static void Write(IBufferWriter<byte> output, object value)
    {
        using var writer = new Utf8JsonWriter(output, WriterOptions);
        Write(writer, value);
    }

    public static void Write(Utf8JsonWriter writer, object value) => TypeSchema.Of(value.GetType()).WriteJson(writer, value);

    /// <summary>The value as a JSON tree, for patches.</summary>
    public static JsonObject ToNode(object value) => (JsonObject)ParseNode(Write(value))!;

    /// <summary>The inverse of <see cref="WriteNode"/>, for JSON that Hive wrote itself.</summary>
    public static JsonNode? ParseNode(ReadOnlySpan<byte> utf8) => JsonNode.Parse(utf8, null, DocumentOptions);

    /// <summary>A tree as UTF-8 JSON with a minimum of escapes. The default writer escapes more.</summary>
    public static byte[] WriteNode(JsonNode node)
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        using (var writer = new Utf8JsonWriter(buffer, WriterOptions)) node.WriteTo(writer);
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>
    /// Reads a value of <typeparamref name="T"/> and ignores the kind and version in the body.
    /// </summary>
    public static Decoded<T> Read<T>(ReadOnlyMemory<byte> utf8, bool strict = false)
        where T : class, new() => Read(TypeSchema<T>.Instance, utf8, strict).Cast<T>();

    /// <summary>As <see cref="Read{T}"/>, for a type known only at run time.</summary>
    /// <param name="earlier">An earlier version of the object; what both have in common is shared with it.</param>
    public static Decoded<object> Read(TypeSchema schema, ReadOnlyMemory<byte> utf8, bool strict = false, EarlierVersion? earlier = null)
        => Read(schema, utf8, strict, earlier, parts: null);

    internal static Decoded<object> Read(
        TypeSchema schema, ReadOnlyMemory<byte> utf8, bool strict, EarlierVersion? earlier, RecentParts? parts)
    {
        // What custom resources hold is a tree that belongs to one object.
        bool shares = earlier is { Value: not CustomObject } && earlier.Value.Value.GetType() == schema.Type;
        var context = new DecodeContext(utf8, strict)
        {
            StructName = "",
            Parts = parts,
            SharedBytes = shares ? utf8.Span.CommonPrefixLength(earlier!.Value.Bytes.Span) : 0,
            Earlier = shares ? earlier!.Value.Value : null,
        };
        try
        {
            var reader = new Utf8JsonReader(utf8.Span, ReaderOptions);
            if (!reader.Read()) return Decoded<object>.Failed("unexpected end of JSON input");
            if (reader.TokenType == JsonTokenType.Null) return Decoded<object>.Of(schema.Create(), []);
            var value = schema.ReadJson(ref reader, context);
            // The reader throws if there is more text after the object.
            reader.Read();
            return Decoded<object>.Of(value, context.Problems, context.HasDuplicates);
        }
        catch (DecodeException error)
        {
            return Decoded<object>.Failed(error.Message);
        }
        catch (JsonException error)
        {
            return Decoded<object>.Failed(JsonSyntax.Describe(error, utf8.Span));
        }
        catch (InvalidOperationException)
        {
            // The string contains half a surrogate pair or bytes that are not UTF-8.
            return Decoded<object>.Failed("invalid character in string literal: not UTF-8");
        }
    }

    private static readonly JsonDocumentOptions DocumentOptions = new() { MaxDepth = ObjectLimits.StoredDepth };
}
