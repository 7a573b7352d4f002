using Hive.Objects;

namespace Hive.Admission;

/// <summary>Finds the hosts of an Ingress or an HTTPRoute that belong to other namespaces, in one state of the cluster.</summary>
internal sealed class HostCheck(IClusterReader cluster)
{
    private GatewaySource Gateways => field ??= ClusterGateways.Of(cluster);

    private IReadOnlyList<HostHold> Stored =>
        cluster.Find<Secret>(AcmeSecrets.Namespace, AcmeSecrets.Hosts) is { } secret ? HostHolds.Read(secret).All : [];

    public IEnumerable<string> FindForeign(Ingress ingress)
    {
        // The holds of Gateways are stored only later.
        IEnumerable<Ingress> others = DerivedIngress.ForCertificates(Gateways).Concat(cluster.All<Ingress>());
        return FindForeign(ingress, others);
    }

    public IEnumerable<string> FindForeign(Ingress ingress, IEnumerable<Ingress> others)
    {
        HostOwners owners = ReadOwners(others.SelectMany(UsesOf), Stored);
        return RouteHosts.Of(ingress).Where(host => IsForeign(owners, host, ingress));
    }

    /// <param name="others">All stored HTTPRoutes.</param>
    public IEnumerable<string> FindForeign(CustomObject route, IEnumerable<HiveObject> others)
    {
        IReadOnlyList<RouteHost> served = Gateways.ReadRoute(route)?.Hosts ?? [];

        // The namespace of a Gateway holds the hosts of the routes that it admits for their certificates.
        // Such a hold does not count. The holds of routes say who has served the host.
        bool IsOfOwnGateway(HostHold hold) => served.Any(host => Overlap(host.Name, hold.Host) && IsServedFrom(host, hold.Namespace));

        IEnumerable<HostHold> stored = Stored.Where(hold => !IsOfOwnGateway(hold)).Select(hold => hold.FromRoute() ?? hold);
        HostOwners owners = ReadOwners(others.Concat(cluster.All<Ingress>()).SelectMany(UsesOf), stored);
        IEnumerable<string> hosts = RouteHosts.Of(route).Union(served.Select(host => host.Name));
        return hosts.Where(host => IsForeign(owners, host, route));
    }

    private static bool Overlap(string one, string other) => GatewayHosts.Intersect(one, other) is not null;

    private static bool IsServedFrom(RouteHost host, string space) => host.Listeners.Any(one => one.Gateway.Source.Namespace == space);

    private static bool IsForeign(HostOwners owners, string host, HiveObject route) =>
        host != RouteHosts.All && owners.IsForeign(host, route.Metadata.Namespace);

    private HostOwners ReadOwners(IEnumerable<HostUse> uses, IEnumerable<HostHold> stored) =>
        new(cluster.Settings.Get(AcmeSettings.Hosts), stored, [.. uses]);

    private IEnumerable<HostUse> UsesOf(HiveObject item)
    {
        ServedRoute? route = item is CustomObject custom ? Gateways.ReadRoute(custom) : null;
        return RouteHosts.Of(item).Union(route?.HeldHosts ?? []).Select(host => new HostUse(host, item.Metadata));
    }
}
