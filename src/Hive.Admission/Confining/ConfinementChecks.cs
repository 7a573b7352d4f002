using Hive.Objects;

namespace Hive.Admission;

/// <summary>Lists what an object asks for that a confined namespace may not have. Each item completes "may not ...".</summary>
public static class ConfinementChecks
{
    public static IEnumerable<string> Of(HiveObject? item, IClusterReader cluster) => item switch
    {
        null => [],
        Service service => Of(service).Concat(OfNodePorts(service, cluster)),
        Endpoints or EndpointSlice => OfEndpoints(item, cluster),
        Ingress ingress => OfAnnotations(ingress, cluster.Settings).Concat(OfHosts(ingress)),
        CustomObject { Kind: "Gateway" } when RouteHosts.IsOfGatewayApi(item) => ["have a Gateway"],
        CustomObject => OfHosts(item),
        _ => PodSpecs.Of(item) is { } spec ? Of(spec) : [],
    };

    /// <summary>What a pod has that runs from before the confinement. Its users reach the node through it.</summary>
    public static IEnumerable<string> OfRunning(Pod pod)
    {
        if (PodStatuses.HasEnded(pod)) return [];
        bool isUnisolated = !Confinement.IsConfined(pod)
            && PodSecurity.Images(pod.Spec).Any(image => image.StartsWith("hive.io/", StringComparison.Ordinal));
        return isUnisolated ? Of(pod.Spec).Append("run a built-in image without isolation (a new pod gets that)") : Of(pod.Spec);
    }

    private static IEnumerable<string> Of(PodSpec pod)
    {
        // The namespace's label may name an older version of the level, which allows probes of any host.
        foreach (string violation in PodSecurityChecks.Run(pod, restricted: false, version: null)) yield return $"use {violation}";
        if (SystemPriorities.All.ContainsKey(pod.PriorityClassName)) yield return $"use the priority class {pod.PriorityClassName}";
        if (pod.Volumes.Any(volume => volume.Nfs is not null)) yield return "let the node mount NFS, except through a claim";
    }

    private static IEnumerable<string> Of(Service service)
    {
        ServiceSpec spec = service.Spec;
        if (spec.ExternalIPs.Count > 0)
        {
            yield return $"use the externalIPs {Shown(spec.ExternalIPs)} with the ports {Shown(spec.Ports.Select(NodeBalancing.KeyOf))}";
        }
        if (spec.Type == ServiceType.ExternalName) yield return $"lead a Service to the external name {spec.ExternalName}";
        foreach ((string key, string value) in service.Metadata.Annotations)
        {
            if (key.EndsWith("/allow-shared-ip", StringComparison.Ordinal)) yield return $"share an address by the key {Shown([value])}";
        }
    }

    /// <summary>A node port would take the calls of a host port, and so would a load balancer while that pod is replaced.</summary>
    private static IEnumerable<string> OfNodePorts(Service service, IClusterReader cluster)
    {
        ServiceSpec spec = service.Spec;
        List<string> wanted = [.. spec.Ports.Where(port => port.NodePort > 0).Select(port => $"{port.NodePort}/{port.Protocol}")];
        if (spec.Type == ServiceType.LoadBalancer) wanted.AddRange(spec.Ports.Select(NodeBalancing.KeyOf));
        if (wanted.Count == 0) return [];

        HiveObject[] users =
            [.. cluster.All<Pod>(), .. cluster.All<Deployment>(), .. cluster.All<StatefulSet>(), .. cluster.All<DaemonSet>()];
        IEnumerable<string> hostPorts =
            from user in users
            where user.Metadata.Namespace != service.Namespace
            let pod = PodSpecs.Of(user)!
            from container in pod.Containers.Concat(pod.InitContainers)
            from port in container.Ports
            select $"{(pod.HostNetwork ? port.Port : port.HostPort)}/{port.Protocol}";
        return wanted.Intersect(hostPorts).Select(port => $"use the nodes' port {port}, which is a host port of another namespace");
    }

    private static IEnumerable<string> OfEndpoints(HiveObject item, IClusterReader cluster)
    {
        IEnumerable<string> own = cluster.All<Pod>(item.Metadata.Namespace)
            .Where(pod => !PodStatuses.HasEnded(pod))
            .SelectMany(pod => pod.Status.PodIPs, (_, address) => address.Ip);
        return EndpointTargets.AddressesOf(item).Select(address => address.Text).Except(own)
            .Select(address => $"lead a Service to {address}, which is none of its pods");
    }

    /// <summary>The node makes this call, so no network policy of its target would stop it.</summary>
    private static IEnumerable<string> OfAnnotations(Ingress ingress, ClusterSettings settings) =>
        from note in ingress.Metadata.Annotations
        where note.Key.EndsWith("/auth-url", StringComparison.Ordinal) && !IsOwnService(note.Value, ingress.Namespace, settings)
        select $"let the nodes call {Shown([note.Value])}, but only an own Service as NAME.{ingress.Namespace}.svc";

    private static bool IsOwnService(string url, string space, ClusterSettings settings)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? target)) return false;
        if (target.Host.Split('.', 4) is not [_, var named, "svc", .. var domain]) return false;
        return named == space && domain.All(ClusterDomains.Of(settings).Contains);
    }

    private static IEnumerable<string> OfHosts(HiveObject route) => RouteHosts.Of(route).Contains(RouteHosts.All)
        ? ["serve all hosts by a default backend, by a rule without a host, or by a tls entry without hosts"]
        : [];

    /// <summary>A long list ends with its hash, so that a change anywhere in it gives another text.</summary>
    private static string Shown(IEnumerable<string> values)
    {
        const int Longest = 100;
        string all = string.Join(", ", values);
        if (all.Length <= Longest) return all;
        byte[] hash = System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(all));
        return $"{all[..Longest]}... ({Convert.ToHexStringLower(hash)[..16]})";
    }
}
