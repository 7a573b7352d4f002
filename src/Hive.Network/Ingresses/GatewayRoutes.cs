using System.Collections.Immutable;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>Compiles the Gateways and HTTPRoutes of one address for an <see cref="IngressTable"/>. Pure.</summary>
public sealed class GatewayRoutes
{
    private static readonly IngressTarget NoTarget = new("", BackendProtocol.Http, [], "the rule has no backend") { IsInvalid = true };
    private readonly (ServedRoute Route, Ingress Derived)[] _routes;

    private GatewayRoutes(string address, IEnumerable<ServedGateway> gateways, IEnumerable<ServedRoute> routes)
    {
        IEnumerable<ServedRoute> here = routes.Select(route => route.At(address)).Where(one => address.Length == 0 || one.Hosts.Count > 0);
        _routes = [.. here.Select(route => (route, DerivedIngress.Of(route))).OrderBy(one => one.Item2, IngressFlaws.OldestFirst)];
        Ingress[] listening = [.. DerivedIngress.ForProxy(gateways.Where(one => one.Address == address), _routes.Select(one => one.Route))];
        Address = address;
        HasListeners = listening.Length > 0 || _routes.Any(one => one.Route.ClosedHosts.Count > 0);
        Derived = [.. listening, .. _routes.Select(one => one.Derived)];
    }

    public static GatewayRoutes None { get; } = new("", [], []);

    /// <summary>Empty for the addresses that Gateways share with the Ingresses.</summary>
    internal string Address { get; }

    internal bool HasListeners { get; }

    internal Ingress[] Derived { get; }

    /// <summary>The routes at the addresses of private Gateways. A Gateway that has not got its address is served nowhere.</summary>
    internal ImmutableArray<GatewayRoutes> Private { get; private init; } = [];

    public static GatewayRoutes Of(GatewaySource source)
    {
        ServedGateway[] gateways = [.. source.GatewaysIn("")];
        ServedRoute[] routes = [.. source.RoutesIn("")];
        IEnumerable<GatewayRoutes> others = source.State.GatewayAddresses.Select(one => new GatewayRoutes(one.Address, gateways, routes));
        return new GatewayRoutes("", gateways, routes) { Private = [.. others] };
    }

    /// <summary>The routes in the order of their age, and then in that of their rules.</summary>
    internal IEnumerable<IngressRoute> Compile(TargetFinder targets) =>
        from one in _routes
        from rule in one.Route.Rules.Index()
        from alike in HostsByProtection(one.Route, rule.Item)
        let options = OptionsOf(rule.Item, alike.Key)
        from host in alike
        from match in rule.Item.Matches.Index()
        let entry = new GatewayEntry(rule.Item, match.Item, host, (rule.Index, match.Index))
        select RouteOf(one.Derived, entry, options, targets);

    /// <summary>A route may name several Gateways of one address. A caller can use the one that asks for least.</summary>
    private static IEnumerable<IGrouping<RouteProtection, RouteHost>> HostsByProtection(ServedRoute route, HttpRule rule)
    {
        IEnumerable<RouteHost> hosts = rule.Problem is null ? route.Hosts : route.Hosts.Concat(route.ClosedHosts);
        var parts =
            from host in hosts
            from alike in host.Listeners.GroupBy(route.ProtectionAt)
            group host with { Listeners = [.. alike] } by alike.Key;
        return parts.OrderBy(part => part.Key.IsClosed).ThenBy(part => part.Key.HasRanges);
    }

    /// <summary>Each rule gets its own options, because their identity tells whether two readings of a path have one route.</summary>
    private static IngressOptions OptionsOf(HttpRule rule, RouteProtection protection) => new()
    {
        Refusals = rule.Problem is { } problem ? [problem.Message] : protection.IsClosed ? protection.Unmet : [],
        Allowed = protection.Allowed,
        Denied = protection.Denied,
        IdleTimeout = rule.Timeout is null ? IngressOptions.Plain.IdleTimeout : QuietStreams.LongestSilence,
        KeepsQuietStreams = rule.Timeout is null,
    };

    private IngressRoute RouteOf(Ingress derived, GatewayEntry entry, IngressOptions options, TargetFinder targets)
    {
        HttpMatch match = entry.Match;
        var route = new IngressRoute(Decoded(match.Path), match.IsExact, IsDefault: false, ToHttps: false, NoTarget)
        {
            Namespace = derived.Namespace,
            Ingress = derived.Name,
            CreatedAt = derived.Metadata.CreationTimestamp,
            Host = entry.Host.Name,
            Entrance = Address,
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
