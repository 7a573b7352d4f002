using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Settings;

/// <summary>Keeps the setting ingressAddress off the addresses that the cluster uses.</summary>
internal static class AddressUse
{
    /// <summary>Returns null if no node, Service or private Gateway has the address.</summary>
    public static string? FindConflict(ObjectStorage storage, StoreSnapshot at, string address)
    {
        bool Has(Service service) =>
            service.Spec.ExternalIPs.Contains(address) || service.Status.LoadBalancer.Ingress.Any(entry => entry.Ip == address);

        IEnumerable<string> nodes = storage.Scan<Node>(at, "").Where(node => node.Status.Addresses.Any(one => one.Address == address))
            .Select(node => $"the node {node.Name}");
        IEnumerable<string> services = storage.Scan<Service>(at, "").Where(Has).Select(one => $"the Service {one.Namespace}/{one.Name}");
        var state = IngressState.Of(storage.Find<Service>(at, IngressState.Namespace, IngressState.ServiceName)?.Value);
        IEnumerable<string> gateways = state.GatewayAddresses.Where(one => one.Address == address)
            .Select(_ => "a Gateway, which would then be served on every node");
        string? owner = nodes.Concat(services).Concat(gateways).FirstOrDefault();
        return owner is null ? null : $"ingressAddress must be free, but {address} belongs to {owner}";
    }
}
