using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;

namespace Hive.Api.Authorization;

/// <summary>
/// A PUT or PATCH is authorized as a change. If it turns out to create its object, the caller also
/// needs the verb <c>create</c>.
/// </summary>
public sealed class CreationCheck(Authorizer authorizer)
{
    /// <summary>Null if the caller may create the object that the call names.</summary>
    public StatusError? Check(ResourceCall call)
    {
        var access = new AccessRequest("create", call.Kind.Group, call.Kind.Plural, "", call.Namespace, call.Name);
        AccessVerdict verdict = authorizer.Decide(call.Request.User, access);
        if (verdict.Allowed) return null;
        call.Request.Verdict = verdict;
        return access.Forbidden(call.Request.User.Name, verdict.Why);
    }
}
