namespace Hive.Objects;

/// <summary>
/// How the status of a Service says that the nodes are its load balancer. The addresses have the
/// mode Proxy, so a node takes only the calls that arrive at its own address.
/// </summary>
public static class NodeBalancing
{
    public const string Condition = "LoadBalancerOnNodes";

    /// <summary>The condition that explains why a Service, or one of its ports, has no address.</summary>
    public const string Pending = "LoadBalancerPending";

    /// <summary>The default ports of SSH and of Hive. No Service or pod gets them on a member's address.</summary>
    public static IReadOnlyList<string> MemberPorts { get; } =
        ["22/TCP", "2379/TCP", "2380/TCP", "6443/TCP", "10250/TCP", "4789/UDP", "10053/TCP", "10053/UDP", "51872/UDP"];

    /// <summary>False once another controller has replaced the addresses.</summary>
    public static bool IsOn(Service service) => service.Status.Conditions.Any(one => one.Type == Condition)
        && service.Status.LoadBalancer.Ingress.All(entry => entry is { IpMode: LoadBalancerIPMode.Proxy, Ports.Count: > 0 });

    /// <summary>The Service's ports for which the queens have given it the port of the nodes.</summary>
    public static IEnumerable<ServicePort> HeldBy(Service service)
    {
        if (service.Spec.Type != ServiceType.LoadBalancer || !IsOn(service)) return [];
        var given = service.Status.LoadBalancer.Ingress.Take(1).SelectMany(entry => entry.Ports).Select(one => (one.Port, one.Protocol));
        return service.Spec.Ports.IntersectBy(given, port => (port.Port, ProtocolOf(port)));
    }

    public static string ProtocolOf(ServicePort port) => string.IsNullOrEmpty(port.Protocol) ? "TCP" : port.Protocol;

    /// <summary>Such as <c>53/UDP</c>.</summary>
    public static string KeyOf(ServicePort port) => $"{port.Port}/{ProtocolOf(port)}";
}
