namespace Hive.Objects;

/// <summary>Ingresses.</summary>
internal sealed class IngressKind : KindDefinition<Ingress>
{
    private const int ShownHosts = 3;

    private static readonly string[] AmbiguousParts = ["//", "/./", "/../", "%2f", "%2F"];

    public IngressKind() : base("ingresses")
    {
        ShortNames = ["ing"];
        TracksGeneration = true;
        SubResources = [SubResource.Status("Ingress")];
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Class", description: "The class, which names the controller."),
        Column("Hosts", description: "The hosts that are served."),
        Column("Address", description: "Addresses of the load balancer."), Column("Ports"), Column("Age"),
    ];

    protected override void Validate(Ingress item, FieldErrors errors)
    {
        var spec = item.Spec;
        if (spec.Rules.Count == 0 && spec.DefaultBackend is null)
        {
            errors.Invalid("spec", null, "either `defaultBackend` or `rules` must be specified");
        }
        if (spec.DefaultBackend is not null) Backend(spec.DefaultBackend, "spec.defaultBackend", errors);
        for (var i = 0; i < spec.Rules.Count; i++) Rule(spec.Rules[i], PodValidation.Item("spec.rules", i), errors);
        for (var i = 0; i < spec.Tls.Count; i++)
        {
            for (var h = 0; h < spec.Tls[i].Hosts.Count; h++)
            {
                Host(spec.Tls[i].Hosts[h], PodValidation.Item($"{PodValidation.Item("spec.tls", i)}.hosts", h), errors);
            }
        }
        if (spec.IngressClassName is { } name && Names.Subdomain(name) is { } bad) errors.Invalid("spec.ingressClassName", name, bad);
    }

    protected override void ValidateChange(Ingress updated, Ingress current, FieldErrors errors) =>
        IngressLimits.Validate(updated, current, errors);

    protected override void ValidateNew(Ingress item, FieldErrors errors)
    {
        IngressLimits.Validate(item, null, errors);
        if (item.Metadata.Annotations.Get(HiveIngress.ClassAnnotation) is { } noted && item.Spec.IngressClassName is { } named
            && noted != named)
        {
            errors.Invalid($"metadata.annotations[{HiveIngress.ClassAnnotation}]", noted,
                "must match `ingressClassName` when both are specified");
        }
    }

    protected override IEnumerable<string> SpecWarnings(Ingress item, bool isNew) =>
        isNew && item.Spec.IngressClassName is null && item.Metadata.Annotations.ContainsKey(HiveIngress.ClassAnnotation)
            ? [$"annotation \"{HiveIngress.ClassAnnotation}\" is deprecated, please use 'spec.ingressClassName' instead"]
            : [];

    protected override IEnumerable<string> Warnings(Ingress item) =>
        HiveIngress.Serves(item) && IngressAnnotations.Read(item) is var options
            ? new[] { options.RefusalText, options.IgnoredText, IngressLimits.SizeWarning(item) }.OfType<string>()
            : [];

    protected override void ValidateStatus(Ingress item, FieldErrors errors)
    {
        foreach (var (entry, at) in item.Status.LoadBalancer.Ingress.At("status.loadBalancer.ingress"))
        {
            errors.Optional($"{at}.ip", entry.Ip, Names.Address);
            errors.Optional($"{at}.hostname", entry.Hostname, AddressRules.HostName);
        }
    }

    protected override void Fill(TableCells cells, Ingress item, Time now)
    {
        var hosts = item.Spec.Rules.Select(rule => rule.Host).Where(host => host.Length > 0).ToArray();
        var addresses = item.Status.LoadBalancer.Ingress.Select(address => address.Ip.Length > 0 ? address.Ip : address.Hostname)
            .Where(address => address.Length > 0);
        cells.Text(item.Metadata.Name)
            .TextOr(item.Spec.IngressClassName, "<none>")
            .Text(hosts.Length == 0 ? "*" : TableCells.Limited(hosts, ShownHosts))
            .Text(string.Join(",", addresses))
            .Text(item.Spec.Tls.Count > 0 ? "80, 443" : "80")
            .Age(item, now);
    }

    /// <summary>The rules for a reference to an object of any kind.</summary>
    internal static void Reference(string? group, string kind, string name, string path, FieldErrors errors)
    {
        errors.Syntax($"{path}.apiGroup", group, Names.Subdomain);
        errors.Syntax($"{path}.kind", kind, Names.PathSegment);
        errors.Syntax($"{path}.name", name, Names.PathSegment);
    }

    private static string? PathProblem(string path) =>
        !path.StartsWith('/') ? "must be an absolute path"
        : Array.Find(AmbiguousParts, path.Contains) is { } part ? $"must not contain '{part}'"
        : path[path.LastIndexOf('/')..] is ("/." or "/..") and var end ? $"cannot end with '{end}'"
        : null;

    private static void Rule(IngressRule rule, string field, FieldErrors errors)
    {
        if (rule.Host.Length > 0 && AddressText.Address(rule.Host) is not null)
        {
            errors.Invalid($"{field}.host", rule.Host, "must be a DNS name, not an IP address");
        }
        else if (rule.Host.Length > 0) Host(rule.Host, $"{field}.host", errors);
        if (rule.Http is not { } http) return;
        if (http.Paths.Count == 0) errors.Required($"{field}.http.paths");
        for (var i = 0; i < http.Paths.Count; i++)
        {
            var path = http.Paths[i];
            var at = PodValidation.Item($"{field}.http.paths", i);
            if (path.PathType is PathType.Exact or PathType.Prefix) errors.Syntax($"{at}.path", path.Path, PathProblem);
            else errors.Optional($"{at}.path", path.Path, text => TextSyntaxes.Problem(TextSyntax.AbsolutePath, text));
            Backend(path.Backend, $"{at}.backend", errors);
        }
    }

    private static void Backend(IngressBackend backend, string field, FieldErrors errors)
    {
        if (backend.Resource is not null && backend.Service is not null)
        {
            errors.Invalid(field, "", "cannot set both resource and service backends");
        }
        else if (backend.Resource is null && backend.Service is null) errors.Required(field, "must specify a service or a resource");
        if (backend.Resource is { } other) Reference(other.ApiGroup, other.Kind, other.Name, $"{field}.resource", errors);
        if (backend.Service is not { } service) return;
        if (service.Name.Length > 0 && Names.Label(service.Name) is { } bad)
        {
            errors.Invalid($"{field}.service.name", service.Name, bad);
        }
        errors.Optional($"{field}.service.port.name", service.Port.Name, Names.PortName);
        if (service.Port is not { } port || (port.Name.Length == 0 && port.Number == 0))
        {
            errors.Required($"{field}.service.port", "port name or number is required");
        }
        else if (port.Name.Length > 0 && port.Number != 0)
        {
            errors.Invalid($"{field}.service.port", "", "cannot set both port name & port number");
        }
        else if (port.Name.Length == 0 && port.Number is < 1 or > 65535)
        {
            errors.Invalid($"{field}.service.port.number", port.Number, "must be between 1 and 65535, inclusive");
        }
    }

    private static void Host(string host, string field, FieldErrors errors)
    {
        if (Names.Subdomain(host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host) is { } bad)
        {
            errors.Invalid(field, host, bad);
        }
    }
}
