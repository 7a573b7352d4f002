using System.Net;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Marks a new or changed NetworkPolicy, so that it judges the Ingress of all nodes alike. On one machine
/// the Ingress has always reached every pod, so a policy that is written there gets no mark.
/// </summary>
public sealed class IngressBinding : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.New is not NetworkPolicy policy) return null;
        string? given = policy.Metadata.Annotations.Get(IngressPeer.BindingAnnotation);
        if (given is "true" or "false") return null;
        if (given is not null) return AdmissionErrors.Forbidden(call, $"{IngressPeer.BindingAnnotation} must be true or false");

        if (FindDefault(policy, call) is not { } value) return null;
        StringMap annotations = policy.Metadata.Annotations.With(IngressPeer.BindingAnnotation, value);
        call.New = policy with { Metadata = policy.Metadata with { Annotations = annotations } };
        return null;
    }

    /// <summary>Returns null if the policy stays without the annotation.</summary>
    private static string? FindDefault(NetworkPolicy policy, AdmissionCall call)
    {
        var old = call.Old as NetworkPolicy;
        if (old?.Metadata.Annotations.Get(IngressPeer.BindingAnnotation) is { } former) return former;

        bool isChanged = old is null || old.Metadata.Generation != policy.Metadata.Generation;
        bool isForIngress = policy.Spec.PolicyTypes.Contains(PolicyType.Ingress);
        return isChanged && isForIngress && CountMachines(call.Cluster) > 1 ? "true" : null;
    }

    private static int CountMachines(IClusterReader cluster) => cluster.All<Node>()
        .Select(node => AddressText.Address(NodeDispute.HolderOf(node) ?? ""))
        .Where(address => address is not null && !IPAddress.IsLoopback(address))
        .Distinct()
        .Count();
}
