using System.Globalization;

namespace Hive.Objects;

/// <summary>
/// Services. The API server allocates addresses and node ports. If an update leaves them out, they
/// are kept.
/// </summary>
internal sealed class ServiceKind : KindDefinition<Service>
{
    private const int AffinitySeconds = 10800;
    private const int LongestAffinitySeconds = 86400;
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

    protected override string? NameProblem(string name) => Names.Rfc1035Label(name);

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
        var outside = spec.Type is ServiceType.NodePort or ServiceType.LoadBalancer;
        if (outside && spec.ExternalTrafficPolicy.Length == 0)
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
        if (spec.Type is ServiceType.NodePort or ServiceType.LoadBalancer)
        {
            spec = spec with { Ports = KeepNodePorts(spec.Ports, current.Spec.Ports) };
        }
        if (spec is { Type: ServiceType.LoadBalancer, ExternalTrafficPolicy: ServiceExternalTrafficPolicy.Local, HealthCheckNodePort: 0 })
        {
            spec = spec with { HealthCheckNodePort = current.Spec.HealthCheckNodePort };
        }
        return updated with { Spec = spec };
    }

    protected override void Validate(Service item, FieldErrors errors)
    {
        var spec = item.Spec;
        var headless = ServiceAddressing.IsHeadless(spec);
        if (spec.Ports.Count == 0 && !headless && spec.Type != ServiceType.ExternalName) errors.Required("spec.ports");
        if (spec.Type == ServiceType.ExternalName && spec.ExternalName.Length == 0) errors.Required("spec.externalName");
        if (spec.Type is ServiceType.NodePort or ServiceType.LoadBalancer && headless)
        {
            errors.Invalid("spec.clusterIPs[0]", "None", $"may not be set to 'None' for {spec.Type} services");
        }
        ServiceAddressing.Validate(spec, errors);
        MetadataValidation.Labels(spec.Selector, "spec.selector", errors);
        for (var i = 0; i < spec.ExternalIPs.Count; i++)
        {
            if (Names.Address(spec.ExternalIPs[i]) is { } bad)
            {
                errors.Invalid(PodValidation.Item("spec.externalIPs", i), spec.ExternalIPs[i], bad);
            }
        }
        if (spec.SessionAffinityConfig?.ClientIP?.TimeoutSeconds is { } timeout && timeout is <= 0 or > LongestAffinitySeconds)
        {
            errors.Invalid("spec.sessionAffinityConfig.clientIP.timeoutSeconds", timeout,
                $"must be greater than 0 and less than {LongestAffinitySeconds}");
        }
        LoadBalancer(spec, errors);
        Ports(spec, errors);
    }

    protected override void ValidateChange(Service updated, Service current, FieldErrors errors)
    {
        if (updated.Spec.Type == ServiceType.LoadBalancer && current.Spec.Type == ServiceType.LoadBalancer
            && updated.Spec.LoadBalancerClass != current.Spec.LoadBalancerClass)
        {
            errors.Invalid("spec.loadBalancerClass", updated.Spec.LoadBalancerClass, "may not change once set");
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
            var same = current.FirstOrDefault(c => c.Port == port.Port && c.Protocol == port.Protocol && c.Name == port.Name);
            return same is null || !taken.Add(same.NodePort) ? port : port with { NodePort = same.NodePort };
        })];
    }

    private static void LoadBalancer(ServiceSpec spec, FieldErrors errors)
    {
        const string only = "may only be used when `type` is 'LoadBalancer'";
        var isBalanced = spec.Type == ServiceType.LoadBalancer;
        if (!isBalanced && spec.LoadBalancerClass is not null) errors.Forbidden("spec.loadBalancerClass", only);
        if (!isBalanced && spec.LoadBalancerSourceRanges.Count > 0) errors.Forbidden("spec.LoadBalancerSourceRanges", only);
        for (var i = 0; i < spec.LoadBalancerSourceRanges.Count; i++)
        {
            var range = spec.LoadBalancerSourceRanges[i];
            if (AddressText.Range(range.Trim()) is null)
            {
                errors.Invalid(PodValidation.Item("spec.LoadBalancerSourceRanges", i), range,
                    "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)");
            }
        }
        if (spec.HealthCheckNodePort != 0 && !(isBalanced && spec.ExternalTrafficPolicy == ServiceExternalTrafficPolicy.Local))
        {
            errors.Invalid("spec.healthCheckNodePort", spec.HealthCheckNodePort,
                "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'");
        }
    }

    private static void Ports(ServiceSpec spec, FieldErrors errors)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        var numbers = new HashSet<(string, int)>();
        var nodePorts = new HashSet<(string, int)>();
        for (var i = 0; i < spec.Ports.Count; i++)
        {
            var port = spec.Ports[i];
            var field = PodValidation.Item("spec.ports", i);
            if (port.Name.Length == 0 && spec.Ports.Count > 1) errors.Required($"{field}.name");
            else if (port.Name.Length > 0 && Names.Label(port.Name) is { } bad) errors.Invalid($"{field}.name", port.Name, bad);
            else if (port.Name.Length > 0 && !names.Add(port.Name)) errors.Duplicate($"{field}.name", port.Name);
            ContainerValidation.Port(port.TargetPort, $"{field}.targetPort", errors);
            if (!numbers.Add((port.Protocol, port.Port))) errors.Duplicate(field, $"{port.Protocol}/{port.Port}");
            if (port.NodePort == 0) continue;
            if (spec.Type is not (ServiceType.NodePort or ServiceType.LoadBalancer))
            {
                errors.Forbidden($"{field}.nodePort", $"may not be used when `type` is '{spec.Type}'");
            }
            else if (!nodePorts.Add((port.Protocol, port.NodePort))) errors.Duplicate($"{field}.nodePort", port.NodePort);
        }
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
