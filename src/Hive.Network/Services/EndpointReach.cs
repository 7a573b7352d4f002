using System.Collections.Immutable;
using System.Net;

namespace Hive.Network.Services;

/// <summary>
/// Decides which endpoints this node may send to. Another machine may have given its pod an address
/// from a range of its own. An unrelated pod on this machine may have the same address, and a
/// Service would then answer from the wrong application. So an endpoint on another machine counts
/// only if its address is in that node's range or is the node's own address. Pure.
/// </summary>
public sealed class EndpointReach
{
    private readonly string _self;
    private readonly ImmutableSortedDictionary<string, NodePlace> _nodes;

    public EndpointReach(string self, IEnumerable<Objects.Node> nodes)
    {
        _self = self;
        _nodes = nodes.ToImmutableSortedDictionary(
            n => n.Metadata.Name,
            n => new NodePlace(
                [.. n.Status.Addresses.Where(a => a.Type == "InternalIP").Select(a => a.Address)],
                [.. NodeRange.Of([n]).Select(range => range.Pods)],
                n.Metadata.Labels.Get(Objects.Contracts.NodeOutline.ZoneLabel)),
            StringComparer.Ordinal);
    }

    /// <summary>True if load balancers may ask for ports of <see cref="OwnAddresses"/>.</summary>
    public bool IsBalancer { get; init; }

    /// <summary>Endpoints on these nodes are used only if a Service has no others. See <see cref="Routes.DeadNodes"/>.</summary>
    public IReadOnlySet<string> DeadNodes { get; init; } = ImmutableHashSet<string>.Empty;

    public ImmutableArray<string> OwnAddresses => _nodes.GetValueOrDefault(_self)?.Addresses ?? [];

    /// <summary>True if the endpoint runs on this node.</summary>
    public bool IsLocal(Objects.Endpoint endpoint) => endpoint.NodeName == _self;

    /// <summary>
    /// Returns a test for the endpoints that hints assign to this node, or else to its zone. As in
    /// kube-proxy, hints count only if every endpoint has one, and if they leave this node an endpoint.
    /// </summary>
    public Func<Objects.EndpointHints?, bool> PreferenceAmong(IReadOnlyCollection<Objects.EndpointHints?> all)
    {
        string? zone = _nodes.GetValueOrDefault(_self)?.Zone;
        bool IsForNode(Objects.EndpointHints? hints) => hints!.ForNodes.Any(node => node.Name == _self);
        bool IsForZone(Objects.EndpointHints? hints) => hints!.ForZones.Any(one => one.Name == zone);
        if (all.All(hints => hints?.ForNodes.Count > 0) && all.Any(IsForNode)) return IsForNode;
        return all.All(hints => hints?.ForZones.Count > 0) && all.Any(IsForZone) ? IsForZone : _ => true;
    }

    /// <summary>True if this is the own address of a node.</summary>
    public bool IsOfNode(IPAddress address) => address.ToString() is var text && _nodes.Values.Any(node => node.Addresses.Contains(text));

    /// <summary>True if an own address of this node is in the range.</summary>
    public bool IsSelfIn(IPNetwork range) => _nodes.TryGetValue(_self, out NodePlace? here)
        && here.Addresses.Any(text => Objects.AddressText.Address(text) is { } address && range.Contains(address));

    /// <summary>True if packets to this address arrive at this endpoint and at no other.</summary>
    public bool Reaches(Objects.Endpoint endpoint, IPAddress address)
    {
        // Endpoints without a node were created by users or other programs, and are trusted.
        if (string.IsNullOrEmpty(endpoint.NodeName) || IsLocal(endpoint)) return true;
        if (!_nodes.TryGetValue(endpoint.NodeName, out NodePlace? there)) return false;
        return there.Pods.Any(pods => pods.Contains(address)) || there.Addresses.Contains(address.ToString()) || IsSameMachine(there);
    }

    private bool IsSameMachine(NodePlace other) =>
        _nodes.TryGetValue(_self, out NodePlace? here)
            && (other.Addresses.Intersect(here.Addresses).Any() || (other.Addresses.Any(IsLoopback) && here.Addresses.Any(IsLoopback)));

    private static bool IsLoopback(string address) => IPAddress.TryParse(address, out IPAddress? parsed) && IPAddress.IsLoopback(parsed);

    private sealed record NodePlace(ImmutableArray<string> Addresses, ImmutableArray<IPNetwork> Pods, string? Zone);
}
