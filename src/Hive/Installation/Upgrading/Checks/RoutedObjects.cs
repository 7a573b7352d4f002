using Hive.Objects;

namespace Hive.Installation.Upgrading;

/// <summary>Reads all that the proxy serves in the form of Ingresses: those of Hive's classes, Gateways and HTTPRoutes.</summary>
internal static class RoutedObjects
{
    public static async Task<Ingress[]> ListAsync(UpgradeLink link, IEnumerable<Service> services, CancellationToken cancellation)
    {
        IngressState state = IngressState.Of(services.FirstOrDefault(IngressState.IsItsService));
        Ingress[] stored = await link.ListAsync<Ingress>("/apis/networking.k8s.io/v1/ingresses", cancellation);
        Ingress[] served = [.. stored.Select(state.Resolve).Where(HiveIngress.Serves)];
        if (state.GatewayResources.Count == 0) return served;

        GatewaySource source = await ReadGatewaysAsync(link, state, cancellation);
        ServedRoute[] routes = [.. source.RoutesIn("")];
        return [.. served, .. DerivedIngress.ForProxy(source.GatewaysIn(""), routes), .. routes.Select(DerivedIngress.Of)];
    }

    private static async Task<GatewaySource> ReadGatewaysAsync(UpgradeLink link, IngressState state, CancellationToken cancellation)
    {
        Dictionary<string, CustomObject[]> objects = [];
        foreach (string resource in state.GatewayResources)
        {
            objects[resource.Split('/')[^1]] = await link.ListAsync<CustomObject>($"/apis/{GatewayApi.Group}/{resource}", cancellation);
        }
        IEnumerable<HiveObject> Scan(string plural, string space) =>
            objects.GetValueOrDefault(plural, []).Where(item => space.Length == 0 || item.Namespace == space);

        Namespace[] namespaces = await link.ListAsync<Namespace>("/api/v1/namespaces", cancellation);
        return new GatewaySource(state, Scan, namespaces.ToDictionary(one => one.Name).GetValueOrDefault);
    }
}
