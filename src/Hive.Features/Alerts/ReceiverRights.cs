using Hive.Admission;
using Hive.Alerts;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Objects;

namespace Hive.Features.Alerts;

/// <summary>
/// A receiver learns the troubles of all namespaces, and queens call its address. So the right to
/// write Secrets is not enough to set one: the writer also needs the right to change the settings.
/// </summary>
internal sealed class ReceiverRights(Authorizer authorizer) : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.New is not Secret { Namespace: Receiver.SecretNamespace, Name: Receiver.SecretName } secret) return null;
        Receiver[] all = Receiver.AllOf(secret), before = call.Old is Secret old ? Receiver.AllOf(old) : [];
        if (all.SequenceEqual(before)) return null;
        var change = AccessRequest.ForPath("patch", ClusterSettings.Route);
        if (call.Writer is CallerAsWriter { Caller: var user } && !authorizer.Decide(user, change).Allowed)
        {
            return AdmissionErrors.Forbidden(call, $"only those who may patch {ClusterSettings.Route} set the receivers of alerts");
        }
        if (all.Length > AlertLimits.Receivers) return AdmissionErrors.Forbidden(call, $"at most {AlertLimits.Receivers} receivers fit");
        return all.Except(before).FirstOrDefault(one => one.Problem() is not null) is { } wrong
            ? AdmissionErrors.Forbidden(call, $"the receiver {wrong.Name} cannot be used: {wrong.Problem()}")
            : null;
    }
}
