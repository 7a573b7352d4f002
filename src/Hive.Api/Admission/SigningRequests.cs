using Hive.Admission;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Certificates;
using Hive.Objects;

namespace Hive.Api.Admission;

/// <summary>
/// Rules for certificate signing requests. The requester's identity is set by the server. A
/// decision needs the permission <c>approve</c> for the signer, and issuing needs <c>sign</c>.
/// </summary>
public sealed class SigningRequests(Authorizer authorizer) : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.New is not CertificateSigningRequest request || call.Writer is not CallerAsWriter { Caller: var user }) return null;
        if (call.Old is not CertificateSigningRequest old)
        {
            string asked = request.Spec.SignerName;
            if (SigningRules.IsServed(asked) && SigningRules.NamesOf(request) is { } names
                && SigningRules.Problem(names, asked) is { } problem)
            {
                return AdmissionErrors.Forbidden(call, problem);
            }
            call.New = request with
            {
                Spec = request.Spec with
                {
                    Username = user.Name,
                    Uid = user.Uid,
                    Groups = [.. user.Groups],
                    Extra = user.ExtraByKey(),
                },
            };
            return null;
        }
        call.New = request = request with { Status = request.Status with { Conditions = ConditionsOf(call, request, old) } };
        string signer = old.Spec.SignerName;
        return call.Subresource switch
        {
            "approval" when !MayAsSigner(user, "approve", signer) =>
                AdmissionErrors.Forbidden(call, $"user not permitted to approve requests with signerName \"{signer}\""),
            "status" when !request.Status.Certificate.Equals(old.Status.Certificate) && !MayAsSigner(user, "sign", signer) =>
                AdmissionErrors.Forbidden(call, $"user not permitted to sign requests with signerName \"{signer}\""),
            _ => null,
        };
    }

    /// <summary>
    /// Fills in missing times. An update of the status cannot change the conditions Approved and
    /// Denied.
    /// </summary>
    private static CertificateSigningRequestCondition[] ConditionsOf(
        AdmissionCall call, CertificateSigningRequest request, CertificateSigningRequest old)
    {
        static bool IsDecision(CertificateSigningRequestCondition condition) =>
            condition.Type is RequestConditionType.Approved or RequestConditionType.Denied;
        IEnumerable<CertificateSigningRequestCondition> wanted = call.Subresource == "status"
            ? [.. old.Status.Conditions.Where(IsDecision), .. request.Status.Conditions.Where(condition => !IsDecision(condition))]
            : request.Status.Conditions;
        return
        [
            .. wanted.Select(condition => condition with
            {
                LastUpdateTime = condition.LastUpdateTime ?? call.Now,
                LastTransitionTime = condition.LastTransitionTime
                    ?? old.Status.Conditions.FirstOrDefault(
                        one => one.Type == condition.Type && one.Status == condition.Status)?.LastTransitionTime ?? call.Now,
            }),
        ];
    }

    /// <summary>The permission may be for one signer or for all signers of its domain.</summary>
    private bool MayAsSigner(Caller user, string verb, string signer)
    {
        string domain = signer[..(signer.IndexOf('/', StringComparison.Ordinal) + 1)] + "*";
        return new[] { signer, domain }.Any(name =>
            authorizer.Decide(user, new AccessRequest(verb, "certificates.k8s.io", "signers", "", "", name)).Allowed);
    }
}
