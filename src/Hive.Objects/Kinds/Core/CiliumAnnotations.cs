namespace Hive.Objects;

/// <summary>
/// Warns about the annotations with which a Service asks Cilium for an address. Hive does not honour
/// them, because a Service that an earlier release has given another address must keep that one.
/// </summary>
internal static class CiliumAnnotations
{
    private const string ForAddress = "spec.loadBalancerIP";
    private const string ForSharing = "the annotation metallb.io/allow-shared-ip";

    private static readonly (string Key, string Replacement)[] All =
    [
        ("lbipam.cilium.io/ips", ForAddress),
        ("io.cilium/lb-ipam-ips", ForAddress),
        ("lbipam.cilium.io/sharing-key", ForSharing),
        ("io.cilium/lb-ipam-sharing-key", ForSharing),
    ];

    public static IEnumerable<string> Warnings(Service service) =>
        from known in All
        where service.Spec.Type == ServiceType.LoadBalancer && service.Metadata.Annotations.ContainsKey(known.Key)
        select $"annotation {known.Key} has no effect, because Hive gives out the addresses itself; use {known.Replacement}";
}
