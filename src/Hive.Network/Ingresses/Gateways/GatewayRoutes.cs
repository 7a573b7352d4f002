using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>Compiles Gateways and HTTPRoutes for an <see cref="IngressTable"/>. Pure.</summary>
public sealed class GatewayRoutes
{
    private static readonly IngressTarget NoTarget = new("", BackendProtocol.Http, [], "the rule has no backend") { IsInvalid = true };
    private readonly (ServedRoute Route, Ingress Derived)[] _routes;

    private GatewayRoutes(IEnumerable<ServedGateway> gateways, IEnumerable<ServedRoute> routes)
    {
        _routes = [.. routes.Select(route => (route, DerivedIngress.Of(route))).OrderBy(one => one.Item2, IngressFlaws.OldestFirst)];
        Ingress[] listening = [.. DerivedIngress.ForProxy(gateways, _routes.Select(one => one.Route))];
        HasListeners = listening.Length > 0 || _routes.Any(one => one.Route.ClosedHosts.Count > 0);
        Derived = [.. listening, .. _routes.Select(one => one.Derived)];
    }

    public static GatewayRoutes None { get; } = new([], []);

    internal bool HasListeners { get; }

    internal Ingress[] Derived { get; }

    public static GatewayRoutes Of(GatewaySource source) => new(source.GatewaysIn(""), source.RoutesIn(""));

    /// <summary>The routes in the order of their age, and then in that of their rules.</summary>
    internal IEnumerable<IngressRoute> Compile(TargetFinder targets) =>
        from one in _routes
        from rule in one.Route.Rules.Index()
        let options = OptionsOf(rule.Item)
        from host in HostsOf(one.Route, rule.Item)
        from match in rule.Item.Matches.Index()
        let entry = new GatewayEntry(rule.Item, match.Item, host, (rule.Index, match.Index))
        select RouteOf(one.Derived, entry, options, targets);

    private static IEnumerable<RouteHost> HostsOf(ServedRoute route, HttpRule rule) =>
        rule.Problem is null ? route.Hosts : route.Hosts.Concat(route.ClosedHosts);

    /// <summary>Each rule gets its own options, because their identity tells whether two readings of a path have one route.</summary>
    private static IngressOptions OptionsOf(HttpRule rule) => new()
    {
        Refusals = rule.Problem is { } problem ? [problem.Message] : [],
        IdleTimeout = rule.Timeout is null ? IngressOptions.Plain.IdleTimeout : QuietStreams.LongestSilence,
        KeepsQuietStreams = rule.Timeout is null,
    };

    private static IngressRoute RouteOf(Ingress derived, GatewayEntry entry, IngressOptions options, TargetFinder targets)
    {
        HttpMatch match = entry.Match;
        var route = new IngressRoute(Decoded(match.Path), match.IsExact, IsDefault: false, ToHttps: false, NoTarget)
        {
            Namespace = derived.Namespace,
            Ingress = derived.Name,
            CreatedAt = derived.Metadata.CreationTimestamp,
            Host = entry.Host.Name,
            Options = options,
            ClosedStart = match.ClosedStart is { } start ? Decoded(start) : null,
            Gateway = entry,
        };
        HttpBackend[] backends = [.. entry.Rule.Backends.Where(backend => backend.Weight > 0)];
        foreach (HttpBackend backend in backends)
        {
            IngressTarget target = backend.Problem is { } problem
                ? NoTarget with { Problem = problem.Message }
                : targets.Find(backend.Namespace, backend.AsIngressBackend(), options);
            entry.AddBackend(route with { Target = target }, backend.Weight);
        }
        bool isOwn = backends is [var only] && only.Namespace == derived.Namespace;
        return route with { Service = isOwn ? backends[0].Service : "", Target = entry.Pick(0)?.Target ?? NoTarget };
    }

    private static string Decoded(string path) => new RequestTarget(PathPattern.BytesOf(path), "").Path;
}
