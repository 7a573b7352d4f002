using Hive.Objects;

namespace Hive.Installation.Upgrading;

/// <summary>Reads all that the proxy serves in the form of Ingresses: those of Hive's classes, Gateways and HTTPRoutes.</summary>
internal static class RoutedObjects
{
    /// <summary>Groups them by the addresses of private Gateways. The empty address stands for the shared ones.</summary>
    public static async Task<Dictionary<string, Ingress[]>> ListAsync(UpgradeLink link, IngressState state, CancellationToken cancellation)
    {
        Ingress[] stored = await link.ListAsync<Ingress>("/apis/networking.k8s.io/v1/ingresses", cancellation);
        Dictionary<string, Ingress[]> byAddress = new() { [""] = [.. stored.Select(state.Resolve).Where(HiveIngress.Serves)] };
        if (state.GatewayResources.Count == 0) return byAddress;

        GatewaySource source = await ReadGatewaysAsync(link, state, cancellation);
        ServedRoute[] all = [.. source.RoutesIn("")];
        foreach (IGrouping<string, ServedGateway> gateways in source.GatewaysIn("").GroupBy(gateway => gateway.Address))
        {
            ServedRoute[] routes = [.. all.Select(route => route.At(gateways.Key)).Where(route => route.Hosts.Count > 0)];
            IEnumerable<Ingress> derived = DerivedIngress.ForProxy(gateways, routes).Concat(routes.Select(DerivedIngress.Of));
            byAddress[gateways.Key] = [.. byAddress.GetValueOrDefault(gateways.Key, []), .. derived];
        }
        return byAddress;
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
