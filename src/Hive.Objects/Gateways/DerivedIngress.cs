namespace Hive.Objects;

/// <summary>
/// Describes a Gateway or an HTTPRoute as an Ingress, which is never stored. So certificates, holds of
/// hosts and diagnoses know one kind. Its name, such as <c>httproute/web</c>, is no valid name of an object.
/// </summary>
public static class DerivedIngress
{
    private const string GatewayPrefix = "gateway/", RoutePrefix = "httproute/";

    public static bool Is(Ingress ingress) => SourceOf(ingress.Name) is not null;

    public static string NameOf(CustomObject source) => (source.Kind == "Gateway" ? GatewayPrefix : RoutePrefix) + source.Name;

    /// <summary>The object that a name stands for. Null for the name of a real Ingress.</summary>
    public static (string Kind, string Plural, string Name)? SourceOf(string name)
    {
        if (name.StartsWith(GatewayPrefix, StringComparison.Ordinal)) return ("Gateway", GatewayApi.Gateways, name[GatewayPrefix.Length..]);
        if (name.StartsWith(RoutePrefix, StringComparison.Ordinal)) return ("HTTPRoute", GatewayApi.Routes, name[RoutePrefix.Length..]);
        return null;
    }

    /// <summary>Finds a Secret that an Ingress names under <c>tls</c>. A derived one may name it as NAMESPACE/NAME.</summary>
    public static (string Namespace, string Name) SecretOf(Ingress ingress, string secret) =>
        Is(ingress) && secret.Split('/') is [var space, var name] ? (space, name) : (ingress.Namespace, secret);

    /// <summary>The certificates and hosts of a Gateway.</summary>
    /// <param name="withGranted">Includes Secrets of other namespaces. A grant permits only to serve them.</param>
    /// <param name="moreHosts">The hosts of attached routes.</param>
    public static Ingress Of(ServedGateway gateway, bool withGranted, IEnumerable<string>? moreHosts = null)
    {
        GatewayListener[] served = [.. gateway.Listeners.Where(listener => listener.IsServed)];
        var certificates = new List<IngressTLS>();
        foreach (GatewayListener listener in served)
        {
            if (listener.Certificate is not var (space, name)) continue;
            bool isOwn = space == gateway.Source.Namespace;
            if (!isOwn && !withGranted) continue;
            certificates.Add(new() { SecretName = isOwn ? name : $"{space}/{name}", Hosts = listener.Host == "" ? [] : [listener.Host] });
        }
        IEnumerable<string> hosts = served.Select(listener => listener.Host).Union(moreHosts ?? []);
        var spec = new IngressSpec { Tls = [.. certificates], Rules = [.. hosts.Select(host => new IngressRule { Host = host })] };
        return Compose(gateway.Source, spec);
    }

    /// <summary>The hosts and paths of a route, with its backends in its own namespace.</summary>
    public static Ingress Of(ServedRoute route)
    {
        IEnumerable<HTTPIngressPath> paths =
            from rule in route.Rules
            from backend in rule.Backends
            where backend is { Problem: null, Weight: > 0 } && backend.Namespace == route.Source.Namespace
            from match in rule.Matches
            select new HTTPIngressPath
            {
                Path = match.Path == "" ? "/" : match.Path,
                PathType = match.IsExact ? PathType.Exact : PathType.Prefix,
                Backend = backend.AsIngressBackend(),
            };
        var http = new HTTPIngressRuleValue { Paths = route.Hosts.Count == 0 ? [] : [.. paths] };
        var spec = new IngressSpec { Rules = [.. route.Hosts.Select(host => new IngressRule { Host = host.Name, Http = http })] };
        return Compose(route.Source, spec);
    }

    /// <summary>The Gateways for ACME. The namespace of a Gateway also holds the hosts of the routes that it admits.</summary>
    public static IEnumerable<Ingress> ForCertificates(GatewaySource source)
    {
        ILookup<(string, string), string> hosts = HostsByGateway(source.RoutesIn(""), _ => true);
        return source.GatewaysIn("").Select(one => Of(one, withGranted: false, hosts[KeyOf(one)]));
    }

    /// <summary>The Gateways that listen. Their certificates must also fit the hosts of the routes on their HTTPS listeners.</summary>
    public static IEnumerable<Ingress> ForProxy(IEnumerable<ServedGateway> gateways, IEnumerable<ServedRoute> routes)
    {
        ILookup<(string, string), string> hosts = HostsByGateway(routes, listener => listener.IsTls);
        return gateways.Where(one => one.Listeners.Any(listener => listener.IsServed))
            .Select(one => Of(one, withGranted: true, hosts[KeyOf(one)]));
    }

    private static ILookup<(string, string), string> HostsByGateway(IEnumerable<ServedRoute> routes, Func<GatewayListener, bool> counts) =>
        routes.SelectMany(route => route.Hosts)
            .SelectMany(host => host.Listeners.Where(counts), (host, listener) => (Host: host.Name, listener.Gateway))
            .ToLookup(one => KeyOf(one.Gateway), one => one.Host);

    private static (string, string) KeyOf(ServedGateway gateway) => (gateway.Source.Namespace, gateway.Source.Name);

    private static Ingress Compose(CustomObject source, IngressSpec spec) => new()
    {
        Metadata = new ObjectMeta
        {
            Namespace = source.Namespace,
            Name = NameOf(source),
            Uid = source.Metadata.Uid,
            Generation = source.Metadata.Generation,
            CreationTimestamp = source.Metadata.CreationTimestamp,
            Annotations = StringMap.FromPairs(source.Metadata.Annotations.Where(pair => IsAboutIssuer(pair.Key))),
        },
        Spec = spec with { IngressClassName = HiveIngress.ClassName },
    };

    private static bool IsAboutIssuer(string key) =>
        key.StartsWith("hive.io/acme", StringComparison.Ordinal) || DnsNames.IsIn(key.Split('/')[0], "cert-manager.io");
}
