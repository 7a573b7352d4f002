using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Hive.Network.Services;
using Hive.Objects;

namespace Hive.Network.LoadBalancers;

/// <summary>
/// Chooses the node that answers for a load balancer's address. Every node computes the same result
/// from the same objects. Each address goes to the node with the highest hash of node and address.
/// So if a node fails, only its own addresses move. Pure.
/// </summary>
public static class AnnouncementRule
{
    /// <summary>Nodes with this label accept no calls from outside, as in Kubernetes.</summary>
    private const string Excluded = Objects.Contracts.NodeOutline.NoBalancingLabel;

    /// <summary>The addresses for which a node answers, in the order of the Services.</summary>
    public static ImmutableArray<IPAddress> Of(
        string self, IEnumerable<Service> services, IEnumerable<EndpointSlice> slices, IEnumerable<Node> nodes) =>
        [.. Assign(services, slices, nodes).Where(one => one.Node == self).Select(one => one.Address).Distinct()];

    private static List<(IPAddress Address, string Node)> Assign(
        IEnumerable<Service> services, IEnumerable<EndpointSlice> slices, IEnumerable<Node> nodes)
    {
        Service[] balanced = [.. services.Where(IsAnnounced)];
        if (balanced.Length == 0) return [];
        string[] ready = [.. Candidates(nodes)];
        HashSet<IPAddress> ofNodes = [.. nodes.SelectMany(NodeRange.AddressesOf)];
        ILookup<string, EndpointSlice> byService = slices.ToLookup(ServiceKeys.Of, StringComparer.Ordinal);
        List<(IPAddress, string)> assigned = [];
        foreach (Service service in balanced)
        {
            IEnumerable<string> candidates = ready;
            if (service.Spec.ExternalTrafficPolicy == ServiceExternalTrafficPolicy.Local)
            {
                // Only a node with its own backend can preserve the client's source address.
                var withBackends = byService[ServiceKeys.Of(service)].SelectMany(slice => slice.Endpoints)
                    .Where(e => e.Conditions.Ready != false).Select(e => e.NodeName).ToHashSet(StringComparer.Ordinal);
                candidates = ready.Where(withBackends.Contains);
            }
            foreach (LoadBalancerIngress entry in EntriesOf(service))
            {
                if (!IPAddress.TryParse(entry.Ip, out IPAddress? address) || address.AddressFamily != AddressFamily.InterNetwork
                    || ofNodes.Contains(address))
                {
                    continue;
                }
                if (candidates.MaxBy(node => Rank(entry.Ip, node)) is { } holder) assigned.Add((address, holder));
            }
        }
        return assigned;
    }

    /// <summary>The addresses for which a node answers, and those for which it would answer next.</summary>
    public static IEnumerable<IPAddress> WatchedBy(
        string self, IEnumerable<Service> services, IEnumerable<EndpointSlice> slices, IEnumerable<Node> nodes)
    {
        if (!services.Any(IsAnnounced)) return [];
        string[] ready = [.. Candidates(nodes)];
        bool IsAmongFirst(IPAddress address) => ready.OrderByDescending(node => Rank($"{address}", node)).Take(2).Contains(self);

        return Assign(services, slices, nodes).Where(one => one.Node == self || IsAmongFirst(one.Address)).Select(one => one.Address);
    }

    /// <summary>The addresses for which any node may answer.</summary>
    public static IEnumerable<IPAddress> All(IEnumerable<Service> services) => services.Where(IsAnnounced)
        .SelectMany(EntriesOf).Select(entry => AddressText.Address(entry.Ip)).OfType<IPAddress>()
        .Where(address => address.AddressFamily == AddressFamily.InterNetwork);

    public static IEnumerable<string> Candidates(IEnumerable<Node> nodes) => nodes.Where(IsCandidate).Select(node => node.Metadata.Name);

    private static bool IsAnnounced(Service service) =>
        service.Spec.Type == ServiceType.LoadBalancer && service.Status.LoadBalancer.Ingress.Count > 0 && !NodeBalancing.IsOn(service);

    /// <summary>The address of a proxy belongs to that proxy. No node has rules for it, so calls must leave for it.</summary>
    private static IEnumerable<LoadBalancerIngress> EntriesOf(Service service) =>
        service.Status.LoadBalancer.Ingress.Where(entry => entry.IpMode != LoadBalancerIPMode.Proxy);

    private static bool IsCandidate(Node node) =>
        NodeReadiness.IsReady(node) && !node.Metadata.Labels.ContainsKey(Excluded);

    private static ulong Rank(string address, string node) =>
        BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{address}/{node}")));
}
