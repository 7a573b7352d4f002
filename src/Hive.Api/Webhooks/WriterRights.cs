using Hive.Admission;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Objects;

namespace Hive.Api.Webhooks;

/// <summary>Answers the questions of <c>authorizer</c> in the expressions of policies and webhooks.</summary>
internal static class WriterRights
{
    public static (bool Allowed, string Reason) Decide(AdmissionCall call, AccessQuestion question, Authorizer authorizer)
    {
        if (question.Account is null && call.Writer is ControllerWriter && IsOwnWrite(call, question)) return (true, "controller");
        var request = new AccessRequest(question.Verb, question.Group, question.Resource, question.Subresource, question.Namespace,
            question.Name, question.Path, question.FieldSelector);
        AccessVerdict verdict = authorizer.Decide(UserOf(call.Writer, question), request);
        return (verdict.Allowed, verdict.Why);
    }

    /// <summary>Controllers need no roles for what they write. Beyond that write, they have only the rights that roles give them.</summary>
    private static bool IsOwnWrite(AdmissionCall call, AccessQuestion question) =>
        question.Group == call.Kind.Group && question.Resource == call.Kind.Plural && question.Subresource == call.Subresource
        && question.Verb.Equals(call.Operation, StringComparison.OrdinalIgnoreCase);

    private static Caller UserOf(Writer writer, AccessQuestion question)
    {
        if (question.Account is not var (space, name))
        {
            return (writer as CallerAsWriter)?.Caller ?? new Caller(writer.Name, [.. writer.Groups]);
        }
        var account = new ServiceAccountName(space, name);
        // Kubernetes leaves out this group, because the account has not authenticated itself.
        return new Caller(account.User, account.Groups.Remove(Caller.Authenticated));
    }
}
