using System.Collections.Immutable;
using System.Globalization;

namespace Hive.Api.Protocol;

/// <summary>All errors of the API server, with Kubernetes' codes, reasons and texts.</summary>
public static class StatusErrors
{
    public static readonly StatusError Unauthorized = new(401, "Unauthorized", "Unauthorized");

    public static readonly StatusError NoSuchResource =
        new(404, "NotFound", "the server could not find the requested resource") { Details = new() };

    public static readonly StatusError PageNotFound = new(404, "NotFound", "404 page not found") { PlainText = true };

    public static readonly StatusError MethodNotAllowed =
        new(405, "MethodNotAllowed", "the server does not allow this method on the requested resource") { Details = new() };

    public static readonly StatusError UnsupportedPatchType =
        new(415, "UnsupportedMediaType", "415: Unsupported Media Type") { Details = new() };

    public static readonly StatusError UnsupportedMediaType = new(415, "UnsupportedMediaType",
        "the body of the request was in an unknown format - accepted media types include: application/json, application/yaml, application/vnd.kubernetes.protobuf");

    public static readonly StatusError NotAcceptable = new(406, "NotAcceptable", "406: Not Acceptable") { Details = new() };

    public static readonly StatusError NotAcceptableShape = new(406, "NotAcceptable",
        "only the following media types are accepted: application/json, application/yaml, application/vnd.kubernetes.protobuf");

    public static readonly StatusError NotAcceptableWatch = new(406, "NotAcceptable",
        "only the following media types are accepted: application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch");

    public static readonly StatusError Overloaded = new(429, "TooManyRequests", "Too many requests, please try again later.")
    {
        Details = new(RetryAfterSeconds: 1),
    };

    public static readonly StatusError WebPage = new(403, "Forbidden", "web pages cannot use this port without credentials");

    public static readonly StatusError BadDuration = BadRequest("timeout is not a valid duration");

    public static StatusError BadRequest(string message) => new(400, "BadRequest", message);

    /// <summary>The name of a resource in messages: <c>pods</c>, <c>deployments.apps</c>.</summary>
    public static string Qualified(string resource, string group) => group.Length == 0 ? resource : $"{resource}.{group}";

    public static StatusError NotFound(string resource, string group, string name) =>
        new(404, "NotFound", $"{Qualified(resource, group)} \"{name}\" not found") { Details = new(name, group, resource) };

    public static StatusError AlreadyExists(string resource, string group, string name) =>
        new(409, "AlreadyExists", $"{Qualified(resource, group)} \"{name}\" already exists") { Details = new(name, group, resource) };

    public static StatusError Conflict(string resource, string group, string name, string why) =>
        new(409, "Conflict", $"Operation cannot be fulfilled on {Qualified(resource, group)} \"{name}\": {why}")
        {
            Details = new(name, group, resource),
        };

    public static StatusError Modified(string resource, string group, string name) => Conflict(resource, group, name,
        "the object has been modified; please apply your changes to the latest version and try again");

    public static StatusError Forbidden(
        string resource, string group, string name, string why, ImmutableArray<StatusErrorCause> causes = default)
    {
        string subject = name.Length == 0 ? Qualified(resource, group) : $"{Qualified(resource, group)} \"{name}\"";
        return new(403, "Forbidden", $"{subject} is forbidden: {why}") { Details = new(name, group, resource, Causes: causes) };
    }

    /// <summary>
    /// The content of an object is invalid. <paramref name="kind"/> is the kind, not the resource.
    /// </summary>
    public static StatusError Invalid(string kind, string group, string name, ImmutableArray<StatusErrorCause> causes)
    {
        IEnumerable<string> parts = causes.Select(cause => $"{(cause.Field.Length == 0 ? "<nil>" : cause.Field)}: {cause.Message}");
        string text = causes.Length == 1 ? parts.First() : $"[{string.Join(", ", parts)}]";
        return new(422, "Invalid", $"{Qualified(kind, group)} \"{name}\" is invalid: {text}")
        {
            Details = new(name, group, kind, Causes: causes),
        };
    }

    public static StatusError Invalid(string kind, string group, string name, string reason, string field, string message) =>
        Invalid(kind, group, name, [new StatusErrorCause(reason, message, field)]);

    public static StatusError TooLarge(long limit) =>
        new(413, "RequestEntityTooLarge", $"Request entity too large: limit is {limit.ToString(CultureInfo.InvariantCulture)}");

    public static StatusError BodyTooSlow(TimeSpan timeout) =>
        new(408, "Timeout", string.Create(CultureInfo.InvariantCulture,
            $"Timeout: the body of the request did not arrive within {timeout.TotalSeconds} seconds"));

    /// <summary>The requested revision is no longer kept.</summary>
    public static StatusError Expired(string message, string @continue = "") => new(410, "Expired", message) { Continue = @continue };

    public static StatusError TooNew(long asked, long current) =>
        new(504, "Timeout", string.Create(CultureInfo.InvariantCulture,
            $"Timeout: Too large resource version: {asked}, current: {current}"))
        {
            Details = new(Causes: [new StatusErrorCause("ResourceVersionTooLarge", "Too large resource version")], RetryAfterSeconds: 1),
        };

    public static StatusError NoSpace(string message) => new(507, "InsufficientStorage", message);

    public static StatusError Unavailable(string message, int retryAfterSeconds = 1) =>
        new(503, "ServiceUnavailable", message) { Details = new(RetryAfterSeconds: retryAfterSeconds) };

    /// <summary>Sends a client to another queen. Null if this one can serve it.</summary>
    public static StatusError? Outdated(Queen.QueenStall stall) => stall.IsOutdated ? Unavailable($"this queen {stall.Text}") : null;

    /// <summary>The result of the write is unknown: it may or may not have taken effect.</summary>
    public static StatusError UnknownFate(string why) =>
        new(504, "Timeout", $"Timeout: {why}; the write may or may not have taken effect: read the object before you try again")
        {
            Details = new(RetryAfterSeconds: 1),
        };

    public static StatusError NotImplemented(string message) => new(501, "NotImplemented", message);

    public static StatusError Internal(string message) =>
        new(500, "InternalError", $"Internal error occurred: {message}") { Details = new(Causes: [new StatusErrorCause("", message)]) };
}
