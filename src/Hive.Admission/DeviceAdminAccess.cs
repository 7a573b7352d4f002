using Hive.Objects;

namespace Hive.Admission;

/// <summary>Allows a claim to ask for devices that others use only in a namespace that is labelled for it.</summary>
public sealed class DeviceAdminAccess : IAdmissionRule
{
    private const string Label = "resource.kubernetes.io/admin-access";

    public Status? Admit(AdmissionCall call)
    {
        if (call.New is not (DeviceResourceClaim or ResourceClaimTemplate)) return null;
        if (AskingFields(call.New).Except(AskingFields(call.Old)).FirstOrDefault() is not { } field) return null;
        if (call.Cluster.Find<Namespace>("", call.New.Metadata.Namespace)?.Metadata.Labels.Get(Label) == "true") return null;
        var errors = new FieldErrors();
        errors.Forbidden(field, $"admin access to devices requires the `{Label}: true` label on the containing namespace");
        return call.Kind.InvalidStatus(call.New.Metadata.Name, errors.Causes);
    }

    private static IEnumerable<string> AskingFields(HiveObject? item)
    {
        var claim = item as DeviceResourceClaim;
        var (spec, path) = item is ResourceClaimTemplate template ? (template.Spec.Spec, "spec.spec") : (claim?.Spec, "spec");
        foreach (var (index, request) in (spec?.Devices.Requests ?? []).Index())
        {
            if (request.Exactly?.AdminAccess == true) yield return $"{path}.devices.requests[{index}].exactly.adminAccess";
        }
        foreach (var (index, result) in (claim?.Status.Allocation?.Devices.Results ?? []).Index())
        {
            if (result.AdminAccess == true) yield return $"status.allocation.devices.results[{index}].adminAccess";
        }
    }
}
