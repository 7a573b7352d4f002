using System.Net;
using Hive.Network.Services;
using Hive.Objects;

namespace Hive.Network.LoadBalancers;

/// <summary>Chooses the addresses that a node may take from <see cref="DeadNodes"/>. Pure.</summary>
internal static class TakeoverRule
{
    /// <summary>The addresses that the queens would give this node next. Each must lead to a pod that this node still reaches.</summary>
    public static IPAddress[] Of(
        string self, IEnumerable<Service> services, IEnumerable<EndpointSlice> slices, IEnumerable<Node> nodes, IReadOnlySet<string> dead)
    {
        if (dead.Count == 0) return [];
        bool Serves(Endpoint endpoint) => endpoint.Conditions.Ready != false && !dead.Contains(endpoint.NodeName ?? "");
        HashSet<string> served = [.. slices.Where(slice => slice.Endpoints.Any(Serves)).Select(ServiceKeys.Of)];
        IEnumerable<Service> useful = services.Where(service => served.Contains(ServiceKeys.Of(service)));
        IEnumerable<Node> living = nodes.Where(node => !dead.Contains(node.Name));
        IEnumerable<IPAddress> own = AnnouncementRule.Of(self, services, slices, nodes);
        IEnumerable<IPAddress> ofNodes = nodes.SelectMany(NodeRange.AddressesOf);
        return [.. AnnouncementRule.Of(self, useful, slices, living).Except(own).Except(ofNodes)];
    }
}
