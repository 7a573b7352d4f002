using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Hive.Objects;

namespace Hive.Api.Protocol;

/// <summary>One cause of an error: a field and its problem.</summary>
public sealed record StatusErrorCause(string Reason, string Message, string Field = "");

/// <summary>
/// The object of the error. <see cref="Kind"/> is the plural resource for request errors, and the
/// kind for content errors.
/// </summary>
public sealed record StatusErrorDetails(
    string Name = "", string Group = "", string Kind = "", string Uid = "", ImmutableArray<StatusErrorCause> Causes = default,
    int RetryAfterSeconds = 0);

/// <summary>
/// An error of the Kubernetes API, sent as a <c>Status</c> object with the same HTTP status.
/// <see cref="Reason"/> is one of the API's defined reasons. The texts are those of Kubernetes,
/// because clients print and compare them.
/// </summary>
public sealed record StatusError(int Code, string Reason, string Message)
{
    /// <summary>Null: omitted. An empty record: sent as <c>{}</c>.</summary>
    public StatusErrorDetails? Details { get; init; }

    /// <summary>A new continue token for a list whose old token has expired.</summary>
    public string Continue { get; init; } = "";

    /// <summary>
    /// True if the error is sent as plain text instead of a Status (unknown API groups, overload).
    /// </summary>
    public bool PlainText { get; init; }

    /// <summary>Seconds until the client should try again. Zero if a retry does not help.</summary>
    public int RetryAfterSeconds => Details?.RetryAfterSeconds ?? 0;

    /// <summary>Converts the error of an object rule. Null if there is none.</summary>
    [return: NotNullIfNotNull(nameof(status))]
    public static StatusError? From(Status? status)
    {
        if (status is null) return null;
        StatusDetails? details = status.Details;
        return new StatusError(status.Code, status.Reason, status.Message)
        {
            Details = details is null ? null : new StatusErrorDetails(
                details.Name, details.Group, details.Kind, details.Uid,
                [.. details.Causes.Select(cause => new StatusErrorCause(cause.Reason, cause.Message, cause.Field))],
                details.RetryAfterSeconds),
        };
    }
}

/// <summary>A value or an error.</summary>
public readonly struct Outcome<T>
{
    private readonly T? _value;

    public Outcome(T value) => _value = value;

    public Outcome(StatusError error) => Error = error;

    /// <summary>Null if there is a value.</summary>
    public StatusError? Error { get; }

    /// <summary>The value. Must not be used if there is an error.</summary>
    public T Value
    {
        get
        {
            Invariant.Check(Error is null);
            return _value!;
        }
    }

    public bool TryGet([MaybeNullWhen(false)] out T value, [NotNullWhen(false)] out StatusError? error)
    {
        value = _value!;
        error = Error;
        return error is null;
    }

    public static implicit operator Outcome<T>(T value) => new(value);
    public static implicit operator Outcome<T>(StatusError error) => new(error);
}
