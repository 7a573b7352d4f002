using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>Decodes a request's body, with the requested treatment of unknown fields.</summary>
public static class BodyDecoding
{
    /// <summary>
    /// Decodes the body. Returns an error for unsupported media types, malformed bodies and, if
    /// strict, unknown fields. Otherwise adds warnings if requested.
    /// </summary>
    public static async ValueTask<Outcome<T>> ReadAsync<T>(
        ApiRequest request, TypeSchema schema, string apiVersion, string kind, FieldValidation validation, string? olderVersion = null)
        where T : TypedDocument
    {
        if (MediaTypes.BodyFormat(request.Http.Request.ContentType) is not { } format) return StatusErrors.UnsupportedMediaType;
        Outcome<byte[]> read = await request.ReadBodyAsync();
        return read.TryGet(out byte[]? body, out StatusError? error)
            ? Decode<T>(request, schema, apiVersion, kind, validation, body, format, olderVersion)
            : error;
    }

    public static Outcome<T> Decode<T>(
        ApiRequest request, TypeSchema schema, string apiVersion, string kind, FieldValidation validation, byte[] body, WireFormat format,
        string? olderVersion = null)
        where T : TypedDocument
    {
        IReadOnlyList<string> duplicates = [];
        if (format == WireFormat.Yaml)
        {
            if (!YamlBody.Read(body, request.YamlBounds).TryGet(out YamlBody? yaml, out StatusError? wrong)) return wrong;
            (body, duplicates) = yaml;
        }
        BodyFormat form = format == WireFormat.Protobuf ? BodyFormat.Protobuf : BodyFormat.Json;
        Decoded<object> decoded = BodyReader.Read(schema, apiVersion, kind, body, form,
            strict: validation != FieldValidation.Ignore, olderVersion);
        if (!decoded.Ok) return StatusErrors.BadRequest(decoded.Error);
        if (Judge(request, validation, apiVersion, kind, [.. duplicates, .. decoded.Problems]) is { } error) return error;
        request.Submitted = (T)decoded.Value;
        return (T)decoded.Value;
    }

    /// <summary>Handles unknown and duplicate fields: an error, warnings, or nothing.</summary>
    public static StatusError? Judge(
        ApiRequest request, FieldValidation validation, string apiVersion, string kind, IReadOnlyList<string> problems)
    {
        if (problems.Count == 0) return null;
        if (validation == FieldValidation.Strict) return StatusErrors.BadRequest(BodyReader.StrictError(apiVersion, kind, problems));
        if (validation == FieldValidation.Warn)
        {
            foreach (string problem in problems) request.Warn(problem);
        }
        return null;
    }
}
