using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Hive.Network.Routes;
using Hive.Network.Services;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>
/// Keeps the caller's address on each way to a proxy, because source ranges judge it. A call that leaves
/// for another node's own address would arrive with the address of this node. So a pod's call goes to that
/// node's address in the pods' range instead, and a call from outside goes only to this node's proxy. Pure.
/// </summary>
internal sealed class CallerRules
{
    /// <summary>Each address and port at which another node's proxy listens, and the same port in its pods' range.</summary>
    private readonly Dictionary<IPEndPoint, IPEndPoint> _detours = [];
    private readonly Dictionary<string, (NodeProxy Proxy, IPAddress Gateway, IPAddress[] Addresses)> _others = [];
    private readonly NodeProxy? _own;
    private readonly IPAddress[] _ownAddresses;

    public CallerRules(string self, IEnumerable<Node> nodes, AddressFamily family)
    {
        Node? own = nodes.FirstOrDefault(node => node.Name == self);
        _own = own is null ? null : NodeProxy.Of(own);
        _ownAddresses = own is null ? [] : AddressesOf(own, family);
        foreach (Node node in nodes.Where(node => node.Name != self))
        {
            IPAddress[] addresses = AddressesOf(node, family);
            NodeRange? range = NodeRange.Of([node]).FirstOrDefault(one => one.Family == family);
            if (NodeProxy.Of(node) is not { } proxy || range is null || addresses.Intersect(_ownAddresses).Any()) continue;
            IPAddress gateway = AddressRange.Gateway(range.Pods);
            _others[node.Name] = (proxy, gateway, addresses);
            foreach ((IPAddress address, int port) in addresses.SelectMany(_ => proxy.Ports(), (address, port) => (address, port.Own)))
            {
                _detours.TryAdd(new IPEndPoint(address, port), new IPEndPoint(gateway, port));
            }
        }
    }

    /// <param name="state">A pod may call a moving address while this node has no rule for it.</param>
    public ServiceTable AddTo(ServiceTable table, IngressState state) => table with
    {
        Rules = [.. table.Rules.Select(KeepCallers)],
        PodDetours =
        [
            .. _detours.Select(one => (one.Key, one.Value)),
            .. ListDetoursToHolder(state, table.Family),
            .. table.Rules.SelectMany(ListDetoursOfService),
        ],
        ClosedToPods = [.. ListPrivate(state, table.Family)],
    };

    private static IPAddress[] AddressesOf(Node node, AddressFamily family) =>
        [.. NodeRange.AddressesOf(node).Where(address => address.AddressFamily == family && !IPAddress.IsLoopback(address))];

    /// <summary>The proxy of another node could not tell that a private Gateway was called.</summary>
    private static IEnumerable<IPAddress> ListPrivate(IngressState state, AddressFamily family) =>
        from moving in state.GatewayAddresses
        let address = AddressText.Address(moving.Address)
        where moving.Holders.Count > 0 && address?.AddressFamily == family
        select address;

    private IEnumerable<(IPEndPoint, IPEndPoint)> ListDetoursToHolder(IngressState state, AddressFamily family)
    {
        if (AddressText.Address(state.Address) is not { } address || address.AddressFamily != family) return [];
        if (state.Holders.FirstOrDefault(_others.ContainsKey) is not { } holder) return [];
        (NodeProxy proxy, IPAddress gateway, _) = _others[holder];
        return proxy.Ports().Select(port => (new IPEndPoint(address, port.Port), new IPEndPoint(gateway, port.Own)));
    }

    /// <summary>A Service that leads to the proxies may also have ports on each other node.</summary>
    private IEnumerable<(IPEndPoint, IPEndPoint)> ListDetoursOfService(ServicePortRule rule)
    {
        bool IsProxy(Backend backend) => _ownAddresses.Contains(backend.Address)
            ? _own?.Ports().Any(port => port.Own == backend.Port) == true
            : _detours.ContainsKey(new IPEndPoint(backend.Address, backend.Port));

        bool hasPortsOnNodes = rule.Transport == Transport.Tcp && (rule.NodePort != 0 || rule.IsBalancedByNodes);
        if (!hasPortsOnNodes || !rule.Backends.Any(IsProxy)) return [];
        int proxyPort = rule.Backends.First(IsProxy).Port;
        int[] ports = [rule.NodePort, rule.IsBalancedByNodes ? rule.Port : 0];
        return from other in _others.Values
               from address in other.Addresses
               from port in ports.Where(port => port != 0)
               select (new IPEndPoint(address, port), new IPEndPoint(other.Gateway, proxyPort));
    }

    private ServicePortRule KeepCallers(ServicePortRule rule)
    {
        IPEndPoint? DetourOf(Backend backend) => _detours.GetValueOrDefault(new IPEndPoint(backend.Address, backend.Port));

        if (rule.Transport != Transport.Tcp || _detours.Count == 0) return rule;
        int remote = rule.Backends.Select(DetourOf).OfType<IPEndPoint>().FirstOrDefault()?.Port ?? 0;
        if (remote == 0) return rule;
        ImmutableArray<Backend> backends = [.. rule.Backends.Select(one => one with { Address = DetourOf(one)?.Address ?? one.Address })];

        // A cordoned node is no ready endpoint, but its proxy still serves the callers that arrive there.
        bool serves = _ownAddresses.Length > 0 && _own?.Ports().Any(port => port.Own == remote) == true;
        bool addsOwn = serves && !backends.Any(one => one.IsLocal);
        if (addsOwn) backends = backends.Add(new Backend(_ownAddresses[0], remote, IsLocal: true) { IsForOthers = true });
        return rule with { Backends = backends, ExternalLocal = true, IsLocalForAllOutsiders = true };
    }
}
