using Hive.Objects;
using static Hive.Objects.NodeBalancing;

namespace Hive.Control.Controllers;

/// <summary>Which address a load balancer asks for, and with which others it may share it. MetalLB's annotations count too.</summary>
internal static class AddressSharing
{
    private static readonly string[] Prefixes = ["metallb.io/", "metallb.universe.tf/"];

    /// <summary>Empty if any address will do. Of a list for both families, the IPv4 address counts.</summary>
    public static string AskedBy(Service service) => service.Spec.LoadBalancerIP.Length > 0
        ? service.Spec.LoadBalancerIP
        : Annotation(service, "loadBalancerIPs").Split(',', StringSplitOptions.TrimEntries)
            .OrderBy(address => address.Contains(':', StringComparison.Ordinal)).First();

    /// <summary>True if both Services have the same key for sharing.</summary>
    public static bool HaveSameKey(Service one, Service other) =>
        Annotation(one, "allow-shared-ip") is { Length: > 0 } key && key == Annotation(other, "allow-shared-ip");

    /// <summary>Why a Service cannot have the address of another one. Null if it can.</summary>
    public static string? Obstacle(Service service, Service holder)
    {
        bool isNeighbour = service.Metadata.Namespace == holder.Metadata.Namespace;
        if (!isNeighbour && !HaveSameKey(service, holder))
        {
            return "a Service of another namespace. To share it, give both the same annotation metallb.io/allow-shared-ip";
        }
        string name = $"the Service {holder.Metadata.Namespace}/{holder.Metadata.Name}";
        if (service.Spec.Ports.FirstOrDefault(port => holder.Spec.Ports.Any(used => KeyOf(used) == KeyOf(port))) is { } common)
        {
            return $"{name}, which also uses the port {KeyOf(common)}";
        }
        // One node answers for the address. With the policy Local, it needs pods of both Services.
        bool haveSamePods = isNeighbour && service.Spec.Selector.Count > 0 && service.Spec.Selector.Equals(holder.Spec.Selector);
        return IsLocal(service) == IsLocal(holder) && (!IsLocal(service) || haveSamePods)
            ? null
            : $"{name}. To share it, both need externalTrafficPolicy Cluster, or Local and the same selector";
    }

    private static bool IsLocal(Service service) => service.Spec.ExternalTrafficPolicy == ServiceExternalTrafficPolicy.Local;

    private static string Annotation(Service service, string name) =>
        Prefixes.Select(prefix => service.Metadata.Annotations.Get(prefix + name)).FirstOrDefault(value => value is not null) ?? "";
}
