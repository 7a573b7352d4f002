using Hive.Admission;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Objects;

namespace Hive.Features.Acme;

/// <summary>
/// The variables of lego run programs and read files on a queen, and the records decide who holds a host.
/// So a writer of these Secrets also needs the right to change the settings.
/// </summary>
internal sealed class AcmeRights(Authorizer authorizer) : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.New is not Secret secret || !AcmeSecrets.IsReserved(secret.Namespace, secret.Name)) return null;
        if (call.Old is Secret old && old.Data.Equals(secret.Data)) return null;
        var change = AccessRequest.ForPath("patch", ClusterSettings.Route);
        if (call.Writer is CallerAsWriter { Caller: var user } && !authorizer.Decide(user, change).Allowed)
        {
            return AdmissionErrors.Forbidden(call, $"only those who may patch {ClusterSettings.Route} write the Secrets of ACME");
        }
        return secret.Name == AcmeSecrets.Credentials && AcmeSetup.ProblemOf(secret) is { } problem
            ? AdmissionErrors.Forbidden(call, problem)
            : null;
    }
}
