namespace Hive.Objects;

/// <summary>The encoding of a request body. YAML is converted to JSON earlier.</summary>
public enum BodyFormat
{
    Json,
    Protobuf,
}

/// <summary>
/// Parses the body of a request as one type. Checks the kind and version in the body first. The
/// error texts are those of Kubernetes. If the body contains neither kind nor version, it is parsed
/// as the type that belongs to the URL.
/// </summary>
public static class BodyReader
{
    public static Decoded<T> Read<T>(ReadOnlyMemory<byte> body, BodyFormat format, bool strict) where T : TypedDocument, new()
    {
        var prototype = new T();
        return Read(TypeSchema<T>.Instance, prototype.ApiVersion, prototype.Kind, body, format, strict).Cast<T>();
    }

    /// <summary>
    /// As <see cref="Read{T}"/>, for a type known at run time. <paramref name="apiVersion"/> and
    /// <paramref name="kind"/> are the expected values.
    /// </summary>
    /// <param name="olderVersion">Another accepted version in which the type has the same fields.</param>
    public static Decoded<object> Read(
        TypeSchema schema, string apiVersion, string kind, ReadOnlyMemory<byte> body, BodyFormat format, bool strict,
        string? olderVersion = null) =>
        format == BodyFormat.Protobuf
            ? ReadProtobuf(schema, apiVersion, kind, body, olderVersion)
            : ReadJson(schema, apiVersion, kind, body, strict, olderVersion);

    /// <summary>
    /// The error for a body with unknown or duplicate fields under <c>fieldValidation=Strict</c>.
    /// </summary>
    public static string StrictError(string apiVersion, string kind, IReadOnlyList<string> problems) =>
        CannotBeHandled(apiVersion, kind, kind, "strict decoding error: " + string.Join(", ", problems));

    private static Decoded<object> ReadJson(
        TypeSchema schema, string apiVersion, string kind, ReadOnlyMemory<byte> body, bool strict, string? olderVersion)
    {
        if (body.Span.Trim(" \t\r\n"u8).SequenceEqual("null"u8)) body = "{}"u8.ToArray();
        if (!JsonSyntax.TryPeek(body.Span, out var givenVersion, out var givenKind, out var syntax))
        {
            return Decoded<object>.Failed(
                $"the object provided is unrecognized (must be of type {kind}): couldn't get version/kind; json parse error: {syntax} ({JsonSyntax.Excerpt(body.Span)})");
        }
        if (Mismatch(schema, apiVersion, kind, givenVersion == olderVersion ? apiVersion : givenVersion, givenKind) is { } mismatch)
        {
            return Decoded<object>.Failed(mismatch);
        }
        var decoded = HiveJson.Read(schema, body, strict);
        return decoded.Ok ? decoded : Decoded<object>.Failed(CannotBeHandled(apiVersion, kind, kind, decoded.Error));
    }

    private static Decoded<object> ReadProtobuf(
        TypeSchema schema, string apiVersion, string kind, ReadOnlyMemory<byte> body, string? olderVersion)
    {
        if (!HiveProtobuf.TryOpen(body, out var envelope, out var error))
        {
            return Decoded<object>.Failed($"the object provided is unrecognized (must be of type {kind}): {error}");
        }
        if (Mismatch(schema, apiVersion, kind, envelope.ApiVersion == olderVersion ? apiVersion : envelope.ApiVersion,
            envelope.Kind) is { } mismatch)
        {
            return Decoded<object>.Failed(mismatch);
        }
        var decoded = HiveProtobuf.ReadMessage(schema, envelope.Raw);
        return decoded.Ok ? decoded : Decoded<object>.Failed(CannotBeHandled(apiVersion, kind, kind, decoded.Error));
    }

    private static string? Mismatch(TypeSchema schema, string apiVersion, string kind, string? givenVersion, string? givenKind)
    {
        var otherKind = !string.IsNullOrEmpty(givenKind) && givenKind != kind;
        if (otherKind)
        {
            return CannotBeHandled(givenVersion ?? apiVersion, givenKind!, kind,
                $"converting (v1.{givenKind}) to (v1.{kind}): unknown conversion");
        }
        // Options have the same fields in every group. Clients send the group of the resource, the group "meta", or the core
        // group.
        var options = schema.Package == ApiPackage.Meta;
        // Clients that join group and version send "/v1" for the core group.
        if (options || string.IsNullOrEmpty(givenVersion) || givenVersion == apiVersion || (givenVersion, apiVersion) is ("/v1", "v1"))
        {
            return null;
        }
        return $"the API version in the data ({givenVersion}) does not match the expected API version ({apiVersion})";
    }

    private static string CannotBeHandled(string apiVersion, string givenKind, string kind, string reason) =>
        $"{givenKind} in version \"{apiVersion[(apiVersion.IndexOf('/') + 1)..]}\" cannot be handled as a {kind}: {reason}";
}
