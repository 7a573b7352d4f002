namespace Hive.Objects;

/// <summary>A host of an HTTPRoute, with the served listeners through which it gets requests.</summary>
public sealed record RouteHost(string Name, IReadOnlyList<GatewayListener> Listeners);

/// <summary>An HTTPRoute that names a Gateway of one of Hive's classes.</summary>
public sealed record ServedRoute(
    CustomObject Source, IReadOnlyList<RouteParent> Parents, IReadOnlyList<RouteHost> Hosts, IReadOnlyList<HttpRule> Rules)
{
    /// <summary>
    /// Its hosts at refused listeners. Its refused rules keep their requests there too, because all
    /// Gateways share the ports.
    /// </summary>
    public IReadOnlyList<RouteHost> ClosedHosts { get; init; } = [];

    /// <summary>
    /// The served hosts that belong to its namespace. A redirect to HTTPS and a route for all hosts of a listener's
    /// wildcard inherit no hold, because they are meant to stand beside the routes of other namespaces.
    /// </summary>
    public IEnumerable<string> HeldHosts
    {
        get
        {
            string[] named = [.. SpecReader.Of(Source).Texts("hostnames").Select(name => name.ToLowerInvariant())];
            bool hasBackend = Rules.Any(rule => rule.Backends.Count > 0);
            bool IsInherited(string host) => hasBackend && host.Length > 0 && !host.StartsWith('*');
            return Hosts.Select(host => host.Name).Where(host => named.Contains(host) || IsInherited(host));
        }
    }

    /// <summary>Returns the part of the route that is served at an address. The empty one stands for the shared addresses.</summary>
    public ServedRoute At(string address)
    {
        RouteHost Narrow(RouteHost host) => host with { Listeners = [.. host.Listeners.Where(one => one.Gateway.Address == address)] };
        RouteHost[] Filter(IReadOnlyList<RouteHost> hosts) => [.. hosts.Select(Narrow).Where(host => host.Listeners.Count > 0)];

        return this with { Hosts = Filter(Hosts), ClosedHosts = Filter(ClosedHosts) };
    }

    public RouteProtection ProtectionAt(GatewayListener listener) =>
        Parents.First(parent => parent.Listeners.Contains(listener)).Protection;

    internal static ServedRoute? TryRead(CustomObject route, GatewaySource source, PathShare share)
    {
        var spec = SpecReader.Of(route);
        string[] names = [.. spec.Texts("hostnames").Select(name => name.ToLowerInvariant()).DefaultIfEmpty("")];
        RouteParent[] parents =
            [.. spec.Items("parentRefs").Select(one => RouteParent.TryRead(one, route.Namespace, names, source)).OfType<RouteParent>()];
        if (parents.Length == 0) return null;

        RouteHost[] hosts = HostsOf(names, parents, listener => listener.IsServed);
        HttpRule[] rules = [.. spec.Items("rules").DefaultIfEmpty().Select(rule => HttpRuleReader.Read(rule, route.Namespace, source))];
        if (spec.FindUnknown("parentRefs", "hostnames", "rules") is { } unknown)
        {
            rules = [.. rules.Select(rule => rule with { Problem = GatewayProblem.Unsupported($"spec.{unknown}") })];
        }
        RouteProtection own = ProtectionOf(route, rules, source);
        parents = [.. parents.Select(parent => parent.Protected(route, own, source))];
        bool hasRefusedRule = rules.Any(rule => rule.Problem is not null);
        RouteHost[] closed = hasRefusedRule ? HostsOf(names, parents, listener => listener.IsClosed) : [];
        if (!share.TryTake(hosts.Length + closed.Length, rules))
        {
            hosts = [.. hosts.Take(PathShare.ClosedHosts)];
            closed = [.. closed.Take(PathShare.ClosedHosts)];
            rules = PathShare.Close(rules);
        }
        return new(route, parents, hosts, rules) { ClosedHosts = closed };
    }

    private static RouteProtection ProtectionOf(CustomObject route, HttpRule[] rules, GatewaySource source)
    {
        IEnumerable<PolicyTarget> targets = rules.SelectMany(rule => rule.Backends)
            .Select(backend => new PolicyTarget("Service", backend.Namespace, backend.Service))
            .Prepend(new PolicyTarget("HTTPRoute", route.Namespace, route.Name) { Labels = route.Metadata.Labels });
        return RouteProtection.Of(route.Metadata.Annotations, "the route").And(source.ProtectionOf(targets));
    }

    private static RouteHost[] HostsOf(string[] names, RouteParent[] parents, Func<GatewayListener, bool> counts) =>
    [
        .. from listener in parents.SelectMany(parent => parent.Listeners).Distinct()
           where counts(listener)
           from asked in names
           let common = GatewayHosts.Intersect(asked, listener.Host)
           where common is not null
           group listener by common into same
           select new RouteHost(same.Key, [.. same.Distinct()]),
    ];
}
