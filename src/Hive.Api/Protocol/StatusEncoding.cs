using Hive.Objects;

namespace Hive.Api.Protocol;

/// <summary>Encodes errors and successes as <c>Status</c> objects.</summary>
public static class StatusEncoding
{
    /// <summary>The answer to a write that leaves no object.</summary>
    public static byte[] Success(StatusErrorDetails? details, int code = 0) => HiveJson.Write(SuccessDocument(details, code));

    public static Status SuccessDocument(StatusErrorDetails? details, int code = 0) =>
        new() { Outcome = "Success", Details = details is null ? null : Details(details), Code = code };

    public static Status Document(StatusError error) => new()
    {
        Metadata = new ListMeta { Continue = error.Continue },
        Outcome = "Failure",
        Message = error.Message,
        Reason = error.Reason,
        Details = error.Details is null ? null : Details(error.Details),
        Code = error.Code,
    };

    private static StatusDetails Details(StatusErrorDetails details) => new()
    {
        Name = details.Name,
        Group = details.Group,
        Kind = details.Kind,
        Uid = details.Uid,
        Causes = details.Causes.IsDefaultOrEmpty
            ? []
            : [.. details.Causes.Select(cause => new StatusCause { Reason = cause.Reason, Message = cause.Message, Field = cause.Field })],
        RetryAfterSeconds = details.RetryAfterSeconds,
    };
}
