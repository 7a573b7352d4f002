namespace Hive.Objects;

/// <summary>A listener of a Gateway. Its ports 80 and 443 stand for the nodes' two ports for Ingresses.</summary>
public sealed class GatewayListener
{
    private readonly SpecReader _allowed;
    private readonly LabelQuery? _namespaces;

    internal GatewayListener(ServedGateway gateway, SpecReader spec, GatewaySource source)
    {
        Gateway = gateway;
        Name = spec.Text("name") ?? "";
        Host = spec.Text("hostname")?.ToLowerInvariant() ?? "";
        Port = spec.Number("port") ?? 0;
        IsTls = spec.Text("protocol") == "HTTPS";
        _allowed = spec["allowedRoutes"];
        _namespaces = QueryOf(_allowed["namespaces"]["selector"]);

        bool isHttp = IsTls || spec.Text("protocol") == "HTTP";
        bool[] kinds = [.. _allowed.Items("kinds").Select(IsHttpRoute)];
        TakesRoutes = isHttp && (kinds.Length == 0 || kinds.Contains(true));
        Problem = isHttp ? ProblemOf(spec) : new("UnsupportedProtocol", "Hive serves only the protocols HTTP and HTTPS");
        if (kinds.Contains(false)) Unresolved = new("InvalidRouteKinds", "Hive serves only the kind HTTPRoute");
        if (IsTls) ReadCertificate(spec["tls"].Items("certificateRefs").FirstOrDefault(), source);
    }

    public ServedGateway Gateway { get; }

    public string Name { get; }

    /// <summary>Empty for all hosts.</summary>
    public string Host { get; }

    public int Port { get; }

    public bool IsTls { get; }

    public bool TakesRoutes { get; }

    /// <summary>Why it is not accepted, or null.</summary>
    public GatewayProblem? Problem { get; }

    /// <summary>Why one of its references is invalid, or null.</summary>
    public GatewayProblem? Unresolved { get; private set; }

    /// <summary>Null without TLS, and if the Gateway may not use the Secret.</summary>
    public (string Namespace, string Name)? Certificate { get; private set; }

    public bool IsServed => Gateway.Problem is null && Problem is null && (!IsTls || Certificate is not null);

    /// <summary>True if its requests arrive at a port of the proxy, although it is not served.</summary>
    public bool IsClosed => !IsServed && HasUsualPort;

    private bool HasUsualPort => Port == (IsTls ? 443 : 80);

    /// <summary>The hosts that more specific listeners take from this one. A listener that is not served keeps its hosts too.</summary>
    public IReadOnlyList<string> TakenHosts => field ??=
    [
        .. Gateway.Listeners.Where(other => other.Port == Port && other.Host != Host && GatewayHosts.Covers(Host, other.Host))
            .Select(other => other.Host),
    ];

    internal bool Admits(string space, GatewaySource source) => TakesRoutes && _allowed["namespaces"].Text("from") switch
    {
        null or "Same" => space == Gateway.Source.Namespace,
        "All" => true,
        "Selector" => _namespaces is not null && source.LabelsOf(space) is { } labels && _namespaces.Matches(labels),
        _ => false,
    };

    private static bool IsHttpRoute(SpecReader kind) => kind.Text("group") is null or GatewayApi.Group && kind.Text("kind") == "HTTPRoute";

    internal static LabelQuery? QueryOf(SpecReader selector)
    {
        if (selector.Node is null) return null;
        LabelSelector? read = HiveJson.Read<LabelSelector>(HiveJson.WriteNode(selector.Node)).Value;
        return read is not null && LabelQuery.TryCompile(read, out LabelQuery? query) ? query : null;
    }

    private GatewayProblem? ProblemOf(SpecReader spec)
    {
        SpecReader tls = spec["tls"];
        if (!HasUsualPort) return new("PortUnavailable", "use port 80 for HTTP, and port 443 for HTTPS");
        if (tls.Text("mode") is not (null or "Terminate")) return GatewayProblem.Unsupported("a tls.mode other than Terminate");
        if (tls.Items("certificateRefs").Count() > 1) return GatewayProblem.Unsupported("several certificates for one listener");
        string? unknown = spec.FindUnknown("name", "hostname", "port", "protocol", "tls", "allowedRoutes")
            ?? tls.FindUnknown("mode", "certificateRefs");
        return unknown is null ? null : GatewayProblem.Unsupported($"the field {unknown}");
    }

    private void ReadCertificate(SpecReader reference, GatewaySource source)
    {
        string home = Gateway.Source.Namespace;
        string space = reference.Text("namespace") ?? home, name = reference.Text("name") ?? "";
        bool isSecret = reference.Text("group") is null or "" && reference.Text("kind") is null or "Secret";
        GatewayProblem? problem = isSecret && Names.Subdomain(name) is null
            ? source.CheckReference("Gateway", home, "Secret", space, name)
            : new("InvalidCertificateRef", "tls.certificateRefs must name a Secret");
        if (problem is null) Certificate = (space, name);
        else Unresolved = problem;
    }
}
