using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Settings;

/// <summary>Keeps the setting ingressAddress off the addresses that the cluster uses.</summary>
internal static class AddressUse
{
    /// <summary>Returns null if the address is free, and the change makes no Gateway public or private.</summary>
    public static string? FindConflict(ObjectStorage storage, ResourceCatalog kinds, StoreSnapshot at, string address)
    {
        bool Has(Service service) =>
            service.Spec.ExternalIPs.Contains(address) || service.Status.LoadBalancer.Ingress.Any(entry => entry.Ip == address);

        IEnumerable<string> nodes = storage.Scan<Node>(at, "").Where(node => node.Status.Addresses.Any(one => one.Address == address))
            .Select(node => $"the node {node.Name}");
        IEnumerable<string> services = storage.Scan<Service>(at, "").Where(Has).Select(one => $"the Service {one.Namespace}/{one.Name}");
        string? owner = nodes.Concat(services).FirstOrDefault();
        if (owner is not null) return $"ingressAddress must be free, but {address} belongs to {owner}";

        var routes = new StoredRoutes(storage, kinds, at);
        bool isChange = address != routes.State.Address;
        return isChange ? routes.ListGateways().Select(gateway => FindConflict(gateway, address)).OfType<string>().FirstOrDefault() : null;
    }

    private static string? FindConflict(ServedGateway gateway, string address)
    {
        const string Steps = "remove its address, change the setting, and then give it the new address";
        string name = $"the Gateway {gateway.Source.Namespace}/{gateway.Source.Name}";
        if (gateway.Address == address)
        {
            return $"{address} belongs to {name}, which would be served on every node. If it is public, {Steps}";
        }
        return gateway.NamesSharedAddress ? $"{name} names the present address, and would be served only there. To move it, {Steps}" : null;
    }
}
