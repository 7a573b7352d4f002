using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Admission;

/// <summary>Errors of admission rules, with Kubernetes' texts.</summary>
public static class AdmissionErrors
{
    public static Status Forbidden(AdmissionCall call, string why, params IReadOnlyList<StatusCause> causes)
    {
        string name = call.New.Metadata.Name;
        string subject = name.Length == 0 ? call.Kind.QualifiedResource : $"{call.Kind.QualifiedResource} \"{name}\"";
        return Failure(403, StatusReason.Forbidden, $"{subject}{MessageParts.Forbidden}{why}", new StatusDetails
        {
            Name = name,
            Group = call.Kind.Group,
            Kind = call.Kind.Plural,
            Causes = causes,
        });
    }

    public static Status NotFound<T>(string name) where T : HiveObject
    {
        var kind = KindOf<T>.Definition;
        return Failure(404, StatusReason.NotFound, $"{kind.QualifiedResource} \"{name}\" not found", new StatusDetails
        {
            Name = name,
            Group = kind.Group,
            Kind = kind.Plural,
        });
    }

    public static Status Invalid(AdmissionCall call, string field, string message) =>
        call.Kind.InvalidStatus(call.New.Metadata.Name,
            [new StatusCause { Reason = CauseType.FieldValueInvalid, Field = field, Message = message }]);

    internal static Status Internal(string message) => Failure(500, StatusReason.InternalError, $"Internal error occurred: {message}",
        new StatusDetails { Causes = [new StatusCause { Message = message }] });

    private static Status Failure(int code, string reason, string message, StatusDetails details) =>
        new() { Outcome = "Failure", Code = code, Reason = reason, Message = message, Details = details };
}
