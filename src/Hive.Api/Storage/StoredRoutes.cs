using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>The Ingresses and Gateways of one state of the store, as the nodes serve them.</summary>
public sealed class StoredRoutes(ObjectStorage storage, ResourceCatalog kinds, StoreSnapshot at)
{
    public IngressState State { get; } =
        IngressState.Of(storage.Find<Service>(at, IngressState.Namespace, IngressState.ServiceName)?.Value);

    private GatewaySource Gateways => field ??= GatewaySource.Of(
        State, kinds, (kind, space) => storage.Scan(at, kind, space), name => storage.Find<Namespace>(at, "", name)?.Value);

    /// <summary>All that hold hosts and may get certificates.</summary>
    public Ingress[] ForCertificates() => [.. IngressesIn(""), .. DerivedIngress.ForCertificates(Gateways)];

    /// <summary>The hosts that HTTPRoutes hold for their namespaces.</summary>
    public IEnumerable<HostHold> ListHoldsOfRoutes() =>
        Gateways.RoutesIn("").SelectMany(route => route.HeldHosts, (route, host) => new HostHold(host, route.Source.Namespace));

    /// <summary>The Gateways of Hive's classes.</summary>
    public IEnumerable<ServedGateway> ListGateways() => Gateways.GatewaysIn("");

    /// <summary>True if the nodes need this Secret for a certificate or for passwords.</summary>
    public bool Need(string space, string secret) =>
        IngressesIn(space).Any(ingress => HiveIngress.Needs(ingress, secret))
        || Gateways.GatewaysIn("").Any(gateway => gateway.Needs(space, secret));

    private IEnumerable<Ingress> IngressesIn(string space) => storage.Scan<Ingress>(at, space).Select(State.Resolve);
}
