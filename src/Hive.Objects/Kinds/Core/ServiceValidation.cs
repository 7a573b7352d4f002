namespace Hive.Objects;

/// <summary>Validates Services. <see cref="ServiceAddressing"/> has the rules for their cluster addresses.</summary>
internal static class ServiceValidation
{
    private const int LongestAffinitySeconds = 86400;
    private const string HintsAnnotation = "service.kubernetes.io/topology-aware-hints",
        ModeAnnotation = "service.kubernetes.io/topology-mode";
    private const string OnlyBalanced = "may only be used when `type` is 'LoadBalancer'";

    /// <summary>Whether clients outside the cluster can reach the Service.</summary>
    internal static bool IsExposed(ServiceSpec spec) =>
        spec is { Type: ServiceType.NodePort or ServiceType.LoadBalancer } or { Type: ServiceType.ClusterIP, ExternalIPs.Count: > 0 };

    internal static bool HasHealthPort(ServiceSpec spec) =>
        spec is { Type: ServiceType.LoadBalancer, ExternalTrafficPolicy: ServiceExternalTrafficPolicy.Local };

    internal static void Validate(Service item, FieldErrors errors)
    {
        var (spec, annotations) = (item.Spec, item.Metadata.Annotations);
        var headless = ServiceAddressing.IsHeadless(spec);
        if (spec.Ports.Count == 0 && !headless && spec.Type != ServiceType.ExternalName) errors.Required("spec.ports");
        if (spec.Type == ServiceType.ExternalName)
        {
            errors.Filled("spec.externalName", Names.WithoutFinalDot(spec.ExternalName), Names.Subdomain);
        }
        if (spec.Type is ServiceType.NodePort or ServiceType.LoadBalancer && headless)
        {
            errors.Invalid("spec.clusterIPs[0]", "None", $"may not be set to 'None' for {spec.Type} services");
        }
        ServiceAddressing.Validate(spec, errors);
        MetadataValidation.Labels(spec.Selector, "spec.selector", errors);
        foreach (var (address, at) in spec.ExternalIPs.At("spec.externalIPs"))
        {
            errors.Syntax(at, address, text => Names.Address(text) ?? AddressRules.Routable(text));
        }
        errors.Between("spec.sessionAffinityConfig.clientIP.timeoutSeconds", spec.SessionAffinityConfig?.ClientIP?.TimeoutSeconds,
            1, LongestAffinitySeconds);
        errors.OneOf("spec.trafficDistribution", spec.TrafficDistribution, ApiFeatures.PreferSameTraffic.IsOn
            ? [TrafficDistribution.PreferClose, TrafficDistribution.PreferSameZone, TrafficDistribution.PreferSameNode]
            : [TrafficDistribution.PreferClose]);
        if (spec.ExternalTrafficPolicy.Length > 0 && !IsExposed(spec))
        {
            errors.Invalid("spec.externalTrafficPolicy", spec.ExternalTrafficPolicy, "may only be set for externally-accessible services");
        }
        if (annotations.Get(ModeAnnotation) is { } mode && annotations.Get(HintsAnnotation) is { } hints && mode != hints)
        {
            errors.Invalid($"metadata.annotations[{ModeAnnotation}]", mode,
                $"must match annotations[{HintsAnnotation}] when both are specified");
        }
        LoadBalancer(spec, errors);
        SourceRanges(item, errors);
        Ports(spec, errors);
    }

    internal static void ValidateStatus(Service item, FieldErrors errors)
    {
        const string Path = "status.loadBalancer.ingress";
        var entries = item.Status.LoadBalancer.Ingress;
        if (entries.Count > 0 && item.Spec.Type != ServiceType.LoadBalancer) errors.Forbidden(Path, OnlyBalanced);
        foreach (var (entry, at) in entries.At(Path))
        {
            errors.Optional($"{at}.ip", entry.Ip, Names.Address);
            errors.Optional($"{at}.hostname", entry.Hostname, AddressRules.HostName);
            errors.OneOf($"{at}.ipMode", entry.IpMode, LoadBalancerIPMode.Proxy, LoadBalancerIPMode.VIP);
            if (entry is { Ip.Length: 0, IpMode: not null }) errors.Forbidden($"{at}.ipMode", "may not be specified when `ip` is not set");
        }
    }

    internal static IEnumerable<string> Warnings(Service item)
    {
        var spec = item.Spec;
        List<string> found =
        [
            .. spec.ClusterIPs.At("spec.clusterIPs").Concat(spec.ExternalIPs.At("spec.externalIPs"))
                .Append((Item: spec.LoadBalancerIP, Path: "spec.loadBalancerIP"))
                .SelectMany(address => AddressRules.AddressWarnings(address.Item, address.Path)),
            .. spec.LoadBalancerSourceRanges.At("spec.loadBalancerSourceRanges")
                .SelectMany(range => AddressRules.RangeWarnings(range.Item, range.Path)),
        ];
        if (item.Metadata.Annotations.ContainsKey(HintsAnnotation))
        {
            found.Add($"annotation {HintsAnnotation} is deprecated, please use {ModeAnnotation} instead");
        }
        if (spec is { Type: ServiceType.ClusterIP, ClusterIP: "None" })
        {
            if (spec.LoadBalancerIP.Length > 0) found.Add("spec.loadBalancerIP is ignored for headless services");
            if (spec.ExternalIPs.Count > 0) found.Add("spec.externalIPs is ignored for headless services");
            if (spec.SessionAffinity == "ClientIP") found.Add("spec.SessionAffinity is ignored for headless services");
        }
        var isAlias = spec.Type == ServiceType.ExternalName;
        if (isAlias && spec.ExternalIPs.Count > 0) found.Add("spec.externalIPs is ignored when spec.type is \"ExternalName\"");
        if (!isAlias && spec.ExternalName.Length > 0) found.Add("spec.externalName is ignored when spec.type is not \"ExternalName\"");
        return found.Concat(CiliumAnnotations.Warnings(item)).Concat(DnsAliases.Warnings(item)).Concat(LastingAddress.Warnings(item));
    }

    private static void LoadBalancer(ServiceSpec spec, FieldErrors errors)
    {
        errors.Syntax("spec.loadBalancerClass", spec.LoadBalancerClass, Names.QualifiedName);
        if (spec.Type != ServiceType.LoadBalancer)
        {
            if (spec.LoadBalancerClass is not null) errors.Forbidden("spec.loadBalancerClass", OnlyBalanced);
            if (spec.AllocateLoadBalancerNodePorts is not null) errors.Forbidden("spec.allocateLoadBalancerNodePorts", OnlyBalanced);
        }
        errors.Between("spec.healthCheckNodePort", spec.HealthCheckNodePort, 0, ushort.MaxValue);
        if (spec.HealthCheckNodePort != 0 && !HasHealthPort(spec))
        {
            errors.Invalid("spec.healthCheckNodePort", spec.HealthCheckNodePort,
                "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'");
        }
    }

    private static void SourceRanges(Service item, FieldErrors errors)
    {
        var (field, ranges) = ("spec.LoadBalancerSourceRanges", item.Spec.LoadBalancerSourceRanges);
        if (ranges.Count == 0)
        {
            if (item.Metadata.Annotations.Get(LoadBalancerSources.Annotation) is null) return;
            (field, ranges) = ($"metadata.annotations[{LoadBalancerSources.Annotation}]", LoadBalancerSources.Of(item));
        }
        if (item.Spec.Type != ServiceType.LoadBalancer) errors.Forbidden(field, OnlyBalanced);
        foreach (var (range, at) in ranges.At(field)) errors.Syntax(at, range.Trim(), AddressRules.Range);
    }

    private static void Ports(ServiceSpec spec, FieldErrors errors)
    {
        errors.Unique("spec.ports", spec.Ports, port => port.Name.Length == 0 ? null : port.Name, ".name");
        errors.Unique("spec.ports", spec.Ports, port => $"{port.Protocol}/{port.Port}");
        errors.Unique("spec.ports", spec.Ports, port => port.NodePort == 0 ? null : $"{port.Protocol}/{port.NodePort}", ".nodePort");
        foreach (var (port, at) in spec.Ports.At("spec.ports"))
        {
            if (port.Name.Length == 0 && spec.Ports.Count > 1) errors.Required($"{at}.name");
            errors.Optional($"{at}.name", port.Name, Names.Label);
            errors.Syntax($"{at}.appProtocol", port.AppProtocol, Names.QualifiedName);
            ContainerValidation.Port(port.TargetPort, $"{at}.targetPort", errors);
            if (port.NodePort != 0 && spec.Type is not (ServiceType.NodePort or ServiceType.LoadBalancer))
            {
                errors.Forbidden($"{at}.nodePort", $"may not be used when `type` is '{spec.Type}'");
            }
        }
    }
}
