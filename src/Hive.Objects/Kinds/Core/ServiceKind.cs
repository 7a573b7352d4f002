using System.Globalization;

namespace Hive.Objects;

/// <summary>
/// Services. The API server allocates addresses and node ports. If an update leaves them out, they
/// are kept.
/// </summary>
internal sealed class ServiceKind : KindDefinition<Service>
{
    private const int AffinitySeconds = 10800;
    private const int ShownLoadBalancer = 16;

    public ServiceKind() : base("services")
    {
        ShortNames = ["svc"];
        Categories = ["all"];
        SubResources = [new SubResource("proxy", ["create", "delete", "get", "patch", "update"], "ServiceProxyOptions"),
            SubResource.Status("Service")];
        Selectable("spec.clusterIP", item => item.Spec.ClusterIP);
        Selectable("spec.type", item => item.Spec.Type);
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Type"), Column("Cluster-IP", description: "The address inside the cluster."),
        Column("External-IP", description: "Addresses from outside."),
        Column("Port(s)"), Column("Age"), Column("Selector", priority: 1),
    ];

    protected override string? NameProblem(string name) => Names.Label(name);

    protected override Service Default(Service item)
    {
        var spec = item.Spec;
        if (spec.SessionAffinity == ServiceAffinity.ClientIP && spec.SessionAffinityConfig?.ClientIP?.TimeoutSeconds is null)
        {
            spec = spec with
            {
                SessionAffinityConfig = new SessionAffinityConfig { ClientIP = new ClientIPConfig { TimeoutSeconds = AffinitySeconds } },
            };
        }
        if (spec.SessionAffinity == ServiceAffinity.None) spec = spec with { SessionAffinityConfig = null };
        if (ServiceValidation.IsExposed(spec) && spec.ExternalTrafficPolicy.Length == 0)
        {
            spec = spec with { ExternalTrafficPolicy = ServiceExternalTrafficPolicy.Cluster };
        }
        if (spec.Type != ServiceType.ExternalName)
        {
            spec = spec with { InternalTrafficPolicy = spec.InternalTrafficPolicy ?? ServiceInternalTrafficPolicy.Cluster };
        }
        if (spec.Type == ServiceType.LoadBalancer)
        {
            spec = spec with { AllocateLoadBalancerNodePorts = spec.AllocateLoadBalancerNodePorts ?? true };
        }
        if (spec.Ports.Any(HasNoTarget))
        {
            spec = spec with { Ports = [.. spec.Ports.Select(port => HasNoTarget(port) ? port with { TargetPort = port.Port } : port)] };
        }
        return item with { Spec = spec };
    }

    // Older clients know only the field for one address.
    protected override Service Initial(Service item)
    {
        item = base.Initial(item);
        return item.Spec is { ClusterIP.Length: > 0, ClusterIPs.Count: 0 } spec ? item
            with
        { Spec = spec with { ClusterIPs = [spec.ClusterIP] } } : item;
    }

    protected override Service KeepWhenEmpty(Service updated, Service current)
    {
        var (spec, old) = (updated.Spec, current.Spec);
        // Many clients change only the field for one address, and send the list as it was.
        if (spec.ClusterIP != old.ClusterIP && spec.ClusterIPs.SequenceEqual(old.ClusterIPs))
        {
            spec = spec with { ClusterIPs = spec.ClusterIP.Length == 0 ? [] : [spec.ClusterIP] };
        }
        // A Service that becomes ExternalName releases its address; one that stops being ExternalName gets a new one.
        if (spec.Type != ServiceType.ExternalName && old.Type != ServiceType.ExternalName)
        {
            if (spec.ClusterIP.Length == 0) spec = spec with { ClusterIP = old.ClusterIP };
            if (spec.ClusterIPs.Count == 0 && spec.ClusterIP == old.ClusterIP) spec = spec with { ClusterIPs = old.ClusterIPs };
        }
        if (spec is { Type: ServiceType.NodePort } or { Type: ServiceType.LoadBalancer, AllocateLoadBalancerNodePorts: not false })
        {
            spec = spec with { Ports = KeepNodePorts(spec.Ports, current.Spec.Ports) };
        }
        if (spec is { Type: ServiceType.LoadBalancer, ExternalTrafficPolicy: ServiceExternalTrafficPolicy.Local, HealthCheckNodePort: 0 })
        {
            spec = spec with { HealthCheckNodePort = current.Spec.HealthCheckNodePort };
        }
        return updated with { Spec = WithoutOldPolicies(spec, old) };
    }

    protected override void Validate(Service item, FieldErrors errors) => ServiceValidation.Validate(item, errors);

    protected override IEnumerable<string> Warnings(Service item) => ServiceValidation.Warnings(item);

    protected override Service CompleteStatus(Service updated, Service current)
    {
        if (updated.Spec.Type != ServiceType.LoadBalancer) return updated;
        var entries = updated.Status.LoadBalancer.Ingress
            .Select(entry => entry is { Ip.Length: > 0, IpMode: null } ? entry with { IpMode = LoadBalancerIPMode.VIP } : entry);
        return updated with { Status = updated.Status with { LoadBalancer = new LoadBalancerStatus { Ingress = [.. entries] } } };
    }

    protected override void ValidateStatus(Service item, FieldErrors errors) => ServiceValidation.ValidateStatus(item, errors);

    protected override void ValidateChange(Service updated, Service current, FieldErrors errors)
    {
        if (updated.Spec.Type == ServiceType.LoadBalancer && current.Spec.Type == ServiceType.LoadBalancer
            && updated.Spec.LoadBalancerClass != current.Spec.LoadBalancerClass)
        {
            errors.Invalid("spec.loadBalancerClass", updated.Spec.LoadBalancerClass, "may not change once set");
        }
        if (ServiceValidation.HasHealthPort(updated.Spec) && ServiceValidation.HasHealthPort(current.Spec)
            && current.Spec.HealthCheckNodePort != 0)
        {
            errors.Immutable("spec", updated.Spec, current.Spec, "healthCheckNodePort");
        }
        ServiceAddressing.ValidateChange(updated.Spec, current.Spec, errors);
    }

    protected override void Fill(TableCells cells, Service item, Time now)
    {
        var spec = item.Spec;
        cells.Text(item.Metadata.Name)
            .Text(spec.Type)
            .TextOr(spec.ClusterIPs.Count > 0 ? spec.ClusterIPs[0] : spec.ClusterIP, "<none>")
            .Text(External(item))
            .TextOr(string.Join(",", spec.Ports.Select(PortText)), "<none>")
            .Text(HumanTime.Since(item.Metadata.CreationTimestamp, now))
            .TextOr(spec.Selector.ToString(), "<none>");
    }

    private static bool HasNoTarget(ServicePort port) => port.TargetPort is { IsText: false, Int: 0 } or { Text: "" };

    private static IReadOnlyList<ServicePort> KeepNodePorts(IReadOnlyList<ServicePort> ports, IReadOnlyList<ServicePort> current)
    {
        var taken = ports.Select(port => port.NodePort).ToHashSet();
        return [.. ports.Select(port =>
        {
            if (port.NodePort != 0) return port;
            var same = current.FirstOrDefault(c => c.Name == port.Name);
            return same is null || !taken.Add(same.NodePort) ? port : port with { NodePort = same.NodePort };
        })];
    }

    /// <summary>A change of the type removes the policies that only the old type has, unless the update sets them itself.</summary>
    private static ServiceSpec WithoutOldPolicies(ServiceSpec spec, ServiceSpec old)
    {
        if (ServiceValidation.IsExposed(old) && !ServiceValidation.IsExposed(spec)
            && spec.ExternalTrafficPolicy == old.ExternalTrafficPolicy)
        {
            spec = spec with { ExternalTrafficPolicy = "" };
        }
        var becomesAlias = spec.Type == ServiceType.ExternalName && old.Type != ServiceType.ExternalName;
        return becomesAlias && spec.InternalTrafficPolicy == old.InternalTrafficPolicy ? spec with { InternalTrafficPolicy = null } : spec;
    }

    private static string PortText(ServicePort port) => port.NodePort > 0
        ? string.Create(CultureInfo.InvariantCulture, $"{port.Port}:{port.NodePort}/{port.Protocol}")
        : string.Create(CultureInfo.InvariantCulture, $"{port.Port}/{port.Protocol}");

    private static string External(Service item)
    {
        var extra = string.Join(",", item.Spec.ExternalIPs);
        if (item.Spec.Type == ServiceType.ExternalName) return item.Spec.ExternalName;
        if (item.Spec.Type != ServiceType.LoadBalancer) return extra.Length == 0 ? "<none>" : extra;
        var entries = item.Status.LoadBalancer.Ingress.Select(entry => entry.Ip.Length > 0 ? entry.Ip : entry.Hostname)
            .Order(StringComparer.Ordinal);
        var text = string.Join(",", entries);
        if (text.Length > ShownLoadBalancer) text = text[..(ShownLoadBalancer - 3)] + "...";
        var all = string.Join(",", new[] { text, extra }.Where(part => part.Length > 0));
        return all.Length == 0 ? "<pending>" : all;
    }
}
