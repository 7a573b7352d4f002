namespace Hive.Objects;

/// <summary>A host of an HTTPRoute, with the served listeners through which it gets requests.</summary>
public sealed record RouteHost(string Name, IReadOnlyList<GatewayListener> Listeners);

/// <summary>An HTTPRoute that names a Gateway of one of Hive's classes.</summary>
public sealed record ServedRoute(
    CustomObject Source, IReadOnlyList<RouteParent> Parents, IReadOnlyList<RouteHost> Hosts, IReadOnlyList<HttpRule> Rules)
{
    internal static ServedRoute? TryRead(CustomObject route, GatewaySource source, PathShare share)
    {
        var spec = SpecReader.Of(route);
        string[] names = [.. spec.Texts("hostnames").Select(name => name.ToLowerInvariant()).DefaultIfEmpty("")];
        RouteParent[] parents =
            [.. spec.Items("parentRefs").Select(one => RouteParent.TryRead(one, route.Namespace, names, source)).OfType<RouteParent>()];
        if (parents.Length == 0) return null;

        RouteHost[] hosts = HostsOf(names, parents);
        HttpRule[] rules = [.. spec.Items("rules").DefaultIfEmpty().Select(rule => HttpRuleReader.Read(rule, route.Namespace, source))];
        if (spec.FindUnknown("parentRefs", "hostnames", "rules") is { } unknown)
        {
            rules = [.. rules.Select(rule => rule with { Problem = GatewayProblem.Unsupported($"spec.{unknown}") })];
        }
        return share.TryTake(hosts.Length, rules)
            ? new(route, parents, hosts, rules)
            : new(route, parents, [.. hosts.Take(PathShare.ClosedHosts)], [PathShare.Close(rules)]);
    }

    private static RouteHost[] HostsOf(string[] names, RouteParent[] parents) =>
    [
        .. from listener in parents.SelectMany(parent => parent.Listeners).Distinct()
           where listener.IsServed
           from asked in names
           let common = GatewayHosts.Intersect(asked, listener.Host)
           where common is not null
           group listener by common into same
           select new RouteHost(same.Key, [.. same.Distinct()]),
    ];
}
