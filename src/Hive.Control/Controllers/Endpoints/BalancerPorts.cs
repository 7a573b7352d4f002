using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Control.Controllers;

/// <summary>What a load balancer gets: its addresses, and why something is missing.</summary>
internal sealed record BalancerGrant(IReadOnlyList<LoadBalancerIngress> Entries, string Reason = "", string Problem = "")
{
    public static BalancerGrant Refused(string reason, string problem) => new([], reason, problem);
}

/// <summary>
/// Gives the ports of the nodes' own addresses to Services. Each port has one holder, which keeps
/// it. The ports of SSH and of Hive itself are never given.
/// </summary>
internal sealed class BalancerPorts
{
    /// <summary>A status lists at most this many addresses. The other nodes serve too.</summary>
    private const int MostAddresses = 32;

    private const string UseRange = "or set a range of addresses with the setting loadBalancers";

    private readonly IView _view;
    private readonly Node[] _nodes;
    private readonly SortedDictionary<string, string> _reserved = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, Service> _holders = new(StringComparer.Ordinal);
    private readonly ILookup<string, Service> _otherUsers;

    public BalancerPorts(IView view, MachineUse machines, IEnumerable<Service> services)
    {
        _view = view;
        Node[] all = [.. view.All<Node>().Select(node => node.Value)];
        _nodes = [.. all.Where(IsCandidate)];
        foreach (string port in all.SelectMany(node => IngressPortsOf(node).Split(','))) _reserved[$"{port}/TCP"] = "Hive's Ingress";
        IEnumerable<int> ofHive = machines.Ports.Concat(view.All<QueenRecord>().Select(queen => queen.Value.Port));
        foreach (string key in NodeBalancing.MemberPorts.Concat(ofHive.Select(port => $"{port}/TCP"))) _reserved[key] = "the machines";
        var addresses = new SortedSet<string>(all.SelectMany(AddressesOf), StringComparer.Ordinal);
        _otherUsers = view.All<Service>().SelectMany(one => PortsOnNodes(one.Value.Spec, addresses), (one, key) => (one.Value, Key: key))
            .ToLookup(use => use.Key, use => use.Value, StringComparer.Ordinal);
        foreach (Service service in services)
        {
            foreach (ServicePort port in NodeBalancing.HeldBy(service))
            {
                _holders.TryAdd(NodeBalancing.KeyOf(port), service);
            }
        }
    }

    public static bool IsCandidate(Node? node) => node is not null && NodeTaints.ReadyStatus(node) == ConditionStatus.True
        && !node.Metadata.Labels.ContainsKey(NodeOutline.NoBalancingLabel);

    public static string IngressPortsOf(Node? node) => node?.Metadata.Annotations.Get(HiveIngress.PortsAnnotation) ?? "";

    public static IEnumerable<string> AddressesOf(Node? node) =>
        node?.Status.Addresses.Where(own => own.Type == NodeAddressType.InternalIP).Select(own => own.Address) ?? [];

    public BalancerGrant Grant(Service service)
    {
        if (AddressSharing.AskedBy(service) is { Length: > 0 } asked)
        {
            return BalancerGrant.Refused("NoAddressRange", $"No range has the requested address {asked}. Ask for none, {UseRange}");
        }
        string[] addresses = AddressesFor(service);
        if (addresses.Length == 0) return BalancerGrant.Refused("NoReadyNode", $"No ready node can serve it. Add one, {UseRange}");
        var given = new List<PortStatus>();
        string problem = "";
        foreach (ServicePort port in service.Spec.Ports)
        {
            if (OwnerOf(port, service) is { } owner)
            {
                problem = $"The nodes' port {NodeBalancing.KeyOf(port)} belongs to {owner}. Choose another port, {UseRange}";
                continue;
            }
            _holders[NodeBalancing.KeyOf(port)] = service;
            given.Add(new PortStatus { Port = port.Port, Protocol = NodeBalancing.ProtocolOf(port) });
        }
        LoadBalancerIngress EntryOf(string address) => new() { Ip = address, IpMode = LoadBalancerIPMode.Proxy, Ports = [.. given] };
        return new BalancerGrant(given.Count == 0 ? [] : [.. addresses.Select(EntryOf)], "PortTaken", problem);
    }

    /// <summary>Node ports, which outlast a change of their range, and the ports of external addresses that are the nodes' own.</summary>
    private static IEnumerable<string> PortsOnNodes(ServiceSpec spec, SortedSet<string> addresses) =>
        spec.Ports.Where(port => port.NodePort > 0).Select(port => $"{port.NodePort}/{NodeBalancing.ProtocolOf(port)}")
            .Concat(spec.HealthCheckNodePort > 0 ? [$"{spec.HealthCheckNodePort}/TCP"] : [])
            .Concat(spec.ExternalIPs.Any(addresses.Contains) ? spec.Ports.Select(NodeBalancing.KeyOf) : []);

    /// <summary>Returns null if the Service may have the port.</summary>
    private string? OwnerOf(ServicePort port, Service service)
    {
        string key = NodeBalancing.KeyOf(port);
        if (_reserved.TryGetValue(key, out string? owner)) return owner;
        (int first, int last) = _view.Settings.Get(SettingTable.NodePortRange);
        if (port.Port >= first && port.Port <= last && port.Port != port.NodePort) return "the range of node ports";
        bool IsOther(Service one) => one.Metadata.Uid != service.Metadata.Uid;
        Service? holder = _holders.GetValueOrDefault(key) ?? _otherUsers[key].FirstOrDefault(IsOther);
        if (holder is null || ReferenceEquals(holder, service)) return null;
        return holder.Metadata.Namespace == service.Metadata.Namespace ? $"the Service {holder.Name}" : "a Service of another namespace";
    }

    /// <summary>While no node can serve it, a Service keeps its addresses, and so its ports.</summary>
    private string[] AddressesFor(Service service)
    {
        static bool IsIPv6(string address) => address.Contains(':', StringComparison.Ordinal);
        bool[] families = [.. service.Spec.ClusterIPs.Append(service.Spec.ClusterIP).Select(IsIPv6)];
        bool isLocal = service.Spec.ExternalTrafficPolicy == ServiceExternalTrafficPolicy.Local;
        Node[] nodes = isLocal && WithPodsOf(service) is [_, ..] some ? some : _nodes;
        string[] addresses = [.. nodes.SelectMany(AddressesOf).Where(address => families.Contains(IsIPv6(address)))
            .Distinct().Order(StringComparer.Ordinal).Take(MostAddresses)];
        bool keeps = addresses.Length == 0 && NodeBalancing.IsOn(service);
        return keeps ? [.. service.Status.LoadBalancer.Ingress.Select(entry => entry.Ip)] : addresses;
    }

    private Node[] WithPodsOf(Service service)
    {
        string?[] names = [.. _view.OwnedBy(service.Metadata.Uid).OfType<Stored<EndpointSlice>>().SelectMany(slice => slice.Value.Endpoints)
            .Where(endpoint => endpoint.Conditions.Ready != false).Select(endpoint => endpoint.NodeName).Distinct()];
        return [.. _nodes.Where(node => names.Contains(node.Name))];
    }
}
