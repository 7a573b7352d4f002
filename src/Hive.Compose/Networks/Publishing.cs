namespace Hive.Compose;

/// <summary>Makes the Services and the Ingress by which callers outside the cluster reach a service.</summary>
internal static class Publishing
{
    public static void Translate(ServiceScope service, ServicePorts ports)
    {
        // On the node's network, a declared port would be reserved for the pod.
        if (service["network_mode"]?.Text != "host")
        {
            ContainerPort[] declared = [.. ports.All.Select(port => new ContainerPort { Port = port.Number, Protocol = port.Protocol })];
            service.Container = service.Container with { Ports = declared };
        }
        // A node that passes a call to another one must give it its own address.
        string policy = service.Option("keep_visitor_address").IsOn() ? ServiceExternalTrafficPolicy.Local : "";
        if (policy.Length > 0 && ports.Published.Count == 0)
        {
            service.Remarks.Warn(service.Option("keep_visitor_address")!, "has no effect without a published port");
        }
        foreach (var alike in ports.Published.GroupBy(port => (port.Address, IsFixed: port.Outer is not null)))
        {
            (string suffix, ServiceSpec spec) = alike.Key switch
            {
                ({ } address, _) => ($"at-{ComposeNames.Hash(address)}", new ServiceSpec { ExternalIPs = [address] }),
                (_, false) => ("node-ports", new ServiceSpec { Type = ServiceType.NodePort }),
                _ => ("ports", new ServiceSpec { Type = ServiceType.LoadBalancer, AllocateLoadBalancerNodePorts = false }),
            };
            spec = spec with { Selector = service.Selector, Ports = [.. alike.Select(PortOf)], ExternalTrafficPolicy = policy };
            service.Add($"{service.Name}-{suffix}", new Service { Spec = spec });
        }
        if (ports.Web is { } web) AddIngress(service, web);
    }

    private static ServicePort PortOf(PublishedPort port) =>
        port.Target.ServedAt(port.Outer ?? port.Target.Number) with { AppProtocol = port.AppProtocol };

    private static void AddIngress(ServiceScope service, PodPort port)
    {
        string backend = $"{service.Name}-http";
        service.Add(backend, new Service { Spec = new() { Selector = service.Selector, Ports = [port.ServedAt(port.Number)] } });

        Element named = service.Option("host")!;
        string[] hosts = [.. (named.Sequence is [_, ..] several ? several : [named]).Select(HostOf)];
        var path = new HTTPIngressPath
        {
            Path = service.Option("path")?.Text ?? "/",
            PathType = "Prefix",
            Backend = new() { Service = new() { Name = backend, Port = new() { Number = port.Number } } },
        };
        // Services with one host and different paths share a certificate.
        IngressTLS[] certificates = [.. hosts.Select(host => new IngressTLS { Hosts = [host], SecretName = SecretOf(host) })];
        var spec = new IngressSpec
        {
            Rules = [.. hosts.Select(host => new IngressRule { Host = host, Http = new() { Paths = [path] } })],
            Tls = service.Option("tls").IsOff() ? [] : certificates,
        };
        StringMap annotations = service.Project.Annotations(service.Option("ingress_annotations")?.Entries ?? []);
        service.Add(service.Name, new Ingress { Metadata = new() { Annotations = annotations }, Spec = spec });
    }

    private static string SecretOf(string host) => host.Replace("*", "wildcard", StringComparison.Ordinal) + "-tls";

    private static string HostOf(Element written)
    {
        string host = written.Text.ToLowerInvariant();
        bool isValid = Names.Subdomain(host is ['*', '.', .. var domain] ? domain : host) is null;
        return isValid ? host : throw written.Mistake($"\"{written.Text}\" is not a name such as shop.example.com");
    }
}
