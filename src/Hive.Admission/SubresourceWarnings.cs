using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Warns about writes to sub-resources that Kubernetes 1.36 refuses or treats otherwise. Hive accepts
/// them, because its earlier releases did.
/// </summary>
public sealed class SubresourceWarnings : IAdmissionRule
{
    private static readonly string[] Writes = ["update", "patch"];
    private static readonly string[] DriverWrites =
        ["associated-node:update", "associated-node:patch", "arbitrary-node:update", "arbitrary-node:patch"];

    public Status? Admit(AdmissionCall call)
    {
        switch (call.Subresource, call.Old, call.Submitted)
        {
            case ("status", Pod old, Pod pod) when NominatesAfterBinding(old, pod):
                call.Warnings.Add("status.nominatedNodeName: Kubernetes 1.36 refuses it for a pod that already has a node");
                break;
            case ("resize", Pod { Spec.Resources: null }, Pod { Spec.Resources: not null }):
                call.Warnings.Add("spec.resources: dropped, because Hive resizes only containers. Replace the pod to set it");
                break;
            case ("status", DeviceResourceClaim old, DeviceResourceClaim claim):
                CheckRights(call, old.Status, claim.Status);
                break;
        }
        return null;
    }

    private static bool NominatesAfterBinding(Pod old, Pod pod) =>
        old.Spec.NodeName.Length > 0
        && pod.Status.NominatedNodeName.Length > 0
        && pod.Status.NominatedNodeName != old.Status.NominatedNodeName;

    private static void CheckRights(AdmissionCall call, ResourceClaimStatus old, ResourceClaimStatus status)
    {
        var schema = TypeSchema.Of(typeof(ResourceClaimStatus));
        var claims = new AccessQuestion { Group = call.Kind.Group, Resource = call.Kind.Plural };
        if (!schema.Same(old, status with { Devices = old.Devices })) Demand(call, claims with { Subresource = "binding" }, Writes);
        foreach (string driver in old.Devices.Concat(status.Devices).Select(device => device.Driver).Distinct())
        {
            if (schema.Same(PartOf(driver, old), PartOf(driver, status))) continue;
            Demand(call, claims with { Subresource = "driver", Namespace = call.New.Namespace, Name = driver }, DriverWrites);
        }
    }

    private static ResourceClaimStatus PartOf(string driver, ResourceClaimStatus status) =>
        new() { Devices = [.. status.Devices.Where(device => device.Driver == driver)] };

    private static void Demand(AdmissionCall call, AccessQuestion question, string[] verbs)
    {
        if (call.Rights is not { } rights || verbs.Any(verb => rights(question with { Verb = verb }).Allowed)) return;
        call.Warnings.Add($"Kubernetes 1.36 refuses this change without the right {verbs[0]} on resourceclaims/{question.Subresource}");
    }
}
