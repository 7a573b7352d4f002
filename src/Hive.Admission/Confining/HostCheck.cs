using Hive.Objects;

namespace Hive.Admission;

/// <summary>Finds the hosts of an Ingress or an HTTPRoute that belong to other namespaces, in one state of the cluster.</summary>
internal sealed class HostCheck(IClusterReader cluster)
{
    private GatewaySource Gateways => field ??= ClusterGateways.Of(cluster);

    public IEnumerable<string> FindForeign(Ingress ingress)
    {
        // The holds of Gateways are stored only later.
        IEnumerable<Ingress> others = DerivedIngress.ForCertificates(Gateways).Concat(cluster.All<Ingress>());
        return FindForeign(ingress, others);
    }

    public IEnumerable<string> FindForeign(Ingress ingress, IEnumerable<Ingress> others)
    {
        HostOwners owners = ReadOwners(others.SelectMany(UsesOf), isIgnored: _ => false);
        return RouteHosts.Of(ingress).Where(host => IsForeign(owners, host, ingress));
    }

    /// <param name="others">All stored HTTPRoutes.</param>
    public IEnumerable<string> FindForeign(CustomObject route, IEnumerable<HiveObject> others)
    {
        IReadOnlyList<RouteHost> served = Gateways.ReadRoute(route)?.Hosts ?? [];

        // The namespace of a Gateway that admits the route holds the route's hosts only for its certificates.
        bool IsLent(HostHold hold) => served.Any(host => Overlap(host.Name, hold.Host) && IsServedFrom(host, hold.Namespace));

        HostOwners owners = ReadOwners(others.Concat(cluster.All<Ingress>()).SelectMany(UsesOf), IsLent);
        IEnumerable<string> hosts = RouteHosts.Of(route).Union(served.Select(host => host.Name));
        return hosts.Where(host => IsForeign(owners, host, route));
    }

    private static bool Overlap(string one, string other) => GatewayHosts.Intersect(one, other) is not null;

    private static bool IsServedFrom(RouteHost host, string space) => host.Listeners.Any(one => one.Gateway.Source.Namespace == space);

    private static bool IsForeign(HostOwners owners, string host, HiveObject route) =>
        host != RouteHosts.All && owners.IsForeign(host, route.Metadata.Namespace);

    private HostOwners ReadOwners(IEnumerable<HostUse> uses, Func<HostHold, bool> isIgnored)
    {
        Secret? secret = cluster.Find<Secret>(AcmeSecrets.Namespace, AcmeSecrets.Hosts);
        IEnumerable<HostHold> stored = secret is null ? [] : HostHolds.Read(secret).All.Where(hold => !isIgnored(hold));
        return new HostOwners(cluster.Settings.Get(AcmeSettings.Hosts), stored, [.. uses]);
    }

    private IEnumerable<HostUse> UsesOf(HiveObject route) =>
        RouteHosts.Of(route).Union(InheritedBy(route)).Select(host => new HostUse(host, route.Metadata));

    /// <summary>
    /// Returns the hosts that a route gets from its listeners. A redirect to HTTPS and a route for all hosts of
    /// a wildcard hold nothing, because they are meant to stand beside the routes of other namespaces.
    /// </summary>
    private IEnumerable<string> InheritedBy(HiveObject item)
    {
        ServedRoute? route = item is CustomObject custom ? Gateways.ReadRoute(custom) : null;
        if (route is null || route.Rules.All(rule => rule.Backends.Count == 0)) return [];
        return route.Hosts.Select(host => host.Name).Where(host => !host.StartsWith('*'));
    }
}
