using System.Buffers;
using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Hive.Api.Limits;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Primitives;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Protocol;

/// <summary>Writes complete responses: format, line breaks, compression, and the related headers.</summary>
public static class ResponseWriting
{
    /// <summary>The server copies each write into pinned buffers and keeps them, so a large body is written in pieces.</summary>
    private const int PieceBytes = 128 * 1024;

    /// <summary>Writes a JSON text in the requested format.</summary>
    public static ValueTask WriteJsonAsync(HttpContext context, int code, ReadOnlyMemory<byte> json, WireFormat format, ApiLimits limits)
    {
        bool isYaml = format == WireFormat.Yaml;
        // JSON on one line is YAML too.
        bool indents = (isYaml || WantsPretty(context)) && IsCheapToIndent(json.Span, limits);
        ReadOnlyMemory<byte> body = !indents ? WithNewline(json) : isYaml ? YamlWriter.FromJson(json) : Pretty(json);
        return WriteAsync(context, code, body, isYaml ? MediaTypes.Yaml : MediaTypes.Json, limits);
    }

    public static async ValueTask WriteAsync(HttpContext context, int code, ReadOnlyMemory<byte> body, string contentType, ApiLimits limits)
    {
        HttpResponse response = context.Response;
        response.StatusCode = code;
        response.ContentType = contentType;
        if (!response.Headers.ContainsKey("Cache-Control")) response.Headers.CacheControl = "no-cache, private";
        bool head = HttpMethods.IsHead(context.Request.Method);
        if (!head && body.Length >= limits.CompressFromBytes && TakesGzip(context))
        {
            response.Headers.ContentEncoding = "gzip";
            response.Headers.Vary = "Accept-Encoding";
            await using var zip = new GZipStream(response.Body, CompressionLevel.Fastest, leaveOpen: true);
            await zip.WriteAsync(body, context.RequestAborted);
            return;
        }
        response.ContentLength = body.Length;
        if (head) return;
        for (; body.Length > PieceBytes; body = body[PieceBytes..])
        {
            await response.Body.WriteAsync(body[..PieceBytes], context.RequestAborted);
        }
        await response.Body.WriteAsync(body, context.RequestAborted);
    }

    public static ValueTask WriteTextAsync(HttpContext context, int code, string text, ApiLimits limits) =>
        WriteAsync(context, code, Encoding.UTF8.GetBytes(text), "text/plain; charset=utf-8", limits);

    /// <summary>Writes an error as a Status, in a format that the client accepts.</summary>
    public static ValueTask WriteErrorAsync(HttpContext context, StatusError error, ApiLimits limits)
    {
        if (error.RetryAfterSeconds > 0)
        {
            context.Response.Headers.RetryAfter = error.RetryAfterSeconds.ToString(CultureInfo.InvariantCulture);
        }
        if (error.PlainText) return WriteTextAsync(context, error.Code, error.Message + "\n", limits);
        return WriteDocumentAsync(context, error.Code, StatusEncoding.Document(error), limits);
    }

    /// <summary>Writes a document that has no other shapes, in the first format that the client accepts, or as JSON.</summary>
    public static ValueTask WriteDocumentAsync(HttpContext context, int code, TypedDocument document, ApiLimits limits)
    {
        WireFormat format = MediaTypes.FormatForErrors(context.Request.Headers.Accept.ToString());
        return format == WireFormat.Protobuf
            ? WriteAsync(context, code, HiveProtobuf.Write(document), MediaTypes.Protobuf, limits)
            : WriteJsonAsync(context, code, HiveJson.Write(document), format, limits);
    }

    /// <summary>True if requested, or by default for tools that people use directly.</summary>
    public static bool WantsPretty(HttpContext context)
    {
        if (context.Request.Query["pretty"] is [{ Length: > 0 }, ..] asked) return QueryFlag.IsSet(asked);
        string agent = context.Request.Headers.UserAgent.ToString();
        return agent.StartsWith("curl", StringComparison.Ordinal) || agent.StartsWith("Wget", StringComparison.Ordinal)
            || agent.StartsWith("Mozilla/5.0", StringComparison.Ordinal);
    }

    /// <summary>Indentation can make a deeply nested object a hundred times as large.</summary>
    private static bool IsCheapToIndent(ReadOnlySpan<byte> json, ApiLimits limits)
    {
        const int IndentedPart = 16;
        long room = (limits.WorkBytes / IndentedPart) - json.Length;
        Utf8JsonReader reader = DeepJson.Reader(json);
        while (room >= 0 && reader.Read())
        {
            if (reader.TokenType == JsonTokenType.PropertyName) continue;
            // YAML also indents each line of a text.
            room -= 2L * reader.CurrentDepth * (1 + reader.ValueSpan.Count("\\n"u8));
        }
        return room >= 0;
    }

    private static bool TakesGzip(HttpContext context) =>
        context.Request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.OrdinalIgnoreCase);

    private static ReadOnlyMemory<byte> WithNewline(ReadOnlyMemory<byte> json)
    {
        if (json.Span[^1] == '\n') return json;
        byte[] line = new byte[json.Length + 1];
        json.Span.CopyTo(line);
        line[^1] = (byte)'\n';
        return line;
    }

    private static byte[] Pretty(ReadOnlyMemory<byte> json)
    {
        using JsonDocument document = DeepJson.Document(json);
        var output = new ArrayBufferWriter<byte>(json.Length * 2);
        var options = new JsonWriterOptions
        {
            Indented = true,
            Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            MaxDepth = DeepJson.Depth,
        };
        using (var writer = new Utf8JsonWriter(output, options)) document.RootElement.WriteTo(writer);
        output.Write("\n"u8);
        return output.WrittenSpan.ToArray();
    }
}
