using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Hive.Network.Routes;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Network.Services;

/// <summary>
/// All service ports of the cluster at one moment in one address family, sorted by name. A node's
/// proxy implements them.
/// </summary>
public sealed record ServiceTable(ImmutableArray<ServicePortRule> Rules)
{
    public static readonly ServiceTable Empty = new([]);

    public AddressFamily Family { get; init; } = AddressFamily.InterNetwork;

    /// <summary>Addresses of load balancers that belong to nodes. Other ports there stay open.</summary>
    public ImmutableArray<IPAddress> NodeAddresses { get; init; } = [];

    /// <summary>Where the TCP connections of this node's pods go, if no rule has taken them.</summary>
    public ImmutableArray<(IPEndPoint From, IPEndPoint To)> PodDetours { get; init; } = [];

    /// <summary>Addresses that this node's pods reach only if a rule takes their calls.</summary>
    public ImmutableArray<IPAddress> ClosedToPods { get; init; } = [];

    private static readonly TimeSpan UsualAffinity = TimeSpan.FromHours(3);

    /// <summary>
    /// Combines Services with their EndpointSlices. Pure. Headless and ExternalName Services have
    /// no rule, because DNS resolves their names to the endpoints. Only addresses of one family are used, because
    /// the kernel cannot translate between families.
    /// </summary>
    /// <param name="services">The oldest comes first.</param>
    /// <param name="own">Services that this node answers itself, by <c>namespace/name</c>, unless
    /// they have endpoints.</param>
    public static ServiceTable Build(
        IEnumerable<Service> services, IEnumerable<EndpointSlice> slices, EndpointReach reach,
        IReadOnlyDictionary<string, ImmutableArray<Backend>>? own = null,
        AddressFamily family = AddressFamily.InterNetwork)
    {
        ILookup<string, EndpointSlice> byService = slices.ToLookup(ServiceKeys.Of, StringComparer.Ordinal);
        var rules = ImmutableArray.CreateBuilder<ServicePortRule>();
        foreach (Service service in services)
        {
            if (service.Spec.Type == ServiceType.ExternalName || service.Spec.ClusterIP is "" or "None" || !IsServedIn(service, family))
            {
                continue;
            }
            string key = ServiceKeys.Of(service);
            RuleOwner owner = ServiceKeys.OwnerOf(service);
            HashSet<ServicePort> onNodes = reach.IsBalancer ? [.. NodeBalancing.HeldBy(service)] : [];
            ILookup<string, EndpointSlice> byPort = SplitByPort(byService[key]);
            foreach (ServicePort port in service.Spec.Ports)
            {
                if (TransportOf(port.Protocol) is not { } transport) continue;
                ImmutableArray<Backend> backends = Backends(byPort[port.Name], port, service.Spec.PublishNotReadyAddresses, reach, family);
                if (backends.IsEmpty && own is not null && own.TryGetValue(key, out ImmutableArray<Backend> here))
                {
                    backends = [.. here.Where(b => b.Address.AddressFamily == family)];
                }
                string name = $"{key}/{(port.Name.Length > 0 ? port.Name : port.Port)}";
                ServicePortRule rule = RuleOf(service, port, transport, name, backends, family);
                rule = rule with { Owner = owner, Seniority = 1 + rules.Count };
                if (LastingAddress.HasAllPorts(service) && port == service.Spec.Ports[0])
                {
                    // Programs call each other before they are healthy, for example to form a cluster.
                    ImmutableArray<Backend> unready = Backends(byPort[port.Name], port, alsoUnready: true, reach, family);
                    ImmutableArray<Backend> usable = backends.IsEmpty ? unready : rule.PreferredBackends;
                    if (rule.InternalLocal) usable = usable.RemoveAll(backend => !backend.IsLocal);
                    rule = rule with { BackendsOfOtherPorts = [.. LastingAddress.ShareOf(service, usable)] };
                }
                if (NodeBalancing.IsOn(service)) rule = rule with { IsBalancedByNodes = true };
                if (onNodes.Contains(port))
                {
                    // The kernel cannot forward from loopback. The proxy in this process serves that address.
                    ImmutableArray<IPAddress> addresses = Addresses(reach.OwnAddresses, family).RemoveAll(IPAddress.IsLoopback);
                    rule = rule with { BalancerAddresses = addresses, IsOnNode = true };
                }
                rules.Add(WithOwnCalls(rule, reach));
            }
        }
        return new ServiceTable([.. rules.OrderBy(r => r.Name, StringComparer.Ordinal).ThenBy(r => r.Transport)])
        {
            Family = family,
            NodeAddresses = [.. rules.SelectMany(rule => rule.BalancerAddresses).Distinct().Where(reach.IsOfNode)],
        };
    }

    /// <summary>Leaves out the rules of all other Services.</summary>
    public ServiceTable Only(IReadOnlySet<RuleOwner> included) =>
        this with { Rules = Rules.RemoveAll(rule => rule.Owner is { } owner && !included.Contains(owner)) };

    /// <summary>Without this, each port of a Service would search all ports of its slices.</summary>
    private static ILookup<string, EndpointSlice> SplitByPort(IEnumerable<EndpointSlice> slices) => slices
        .SelectMany(slice => slice.Ports, (slice, port) => slice.Ports.Count == 1 ? slice : slice with { Ports = [port] })
        .ToLookup(slice => slice.Ports[0].Name ?? "", StringComparer.Ordinal);

    /// <summary>False for a Service whose addresses are all of the other family. Its node ports are not open in this one.</summary>
    private static bool IsServedIn(Service service, AddressFamily family) =>
        Addresses([.. service.Spec.ClusterIPs, service.Spec.ClusterIP], family).Length > 0;

    private static ServicePortRule RuleOf(
        Service service, ServicePort port, Transport transport, string name, ImmutableArray<Backend> backends, AddressFamily family)
    {
        ServiceSpec spec = service.Spec;
        return new ServicePortRule
        {
            Name = name,
            Transport = transport,
            ClusterAddresses = Addresses(spec.ClusterIPs.Count > 0 ? spec.ClusterIPs : [spec.ClusterIP], family),
            ExternalAddresses = Addresses(spec.ExternalIPs, family),
            // If the load balancer is a proxy, calls must go through it, so its address gets no rule.
            BalancerAddresses = Addresses(service.Status.LoadBalancer.Ingress.Where(i => i.IpMode != LoadBalancerIPMode.Proxy)
                .Select(i => i.Ip), family),
            SourceRanges = [.. LoadBalancerSources.Of(service).Select(text => ParseRange(text, family)).OfType<IPNetwork>()],
            RestrictsSources = LoadBalancerSources.Of(service).Count > 0,
            Port = port.Port,
            NodePort = port.NodePort,
            Affinity = spec.SessionAffinity != ServiceAffinity.ClientIP ? TimeSpan.Zero
                : spec.SessionAffinityConfig?.ClientIP?.TimeoutSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : UsualAffinity,
            InternalLocal = spec.InternalTrafficPolicy == ServiceInternalTrafficPolicy.Local,
            ExternalLocal = spec.ExternalTrafficPolicy == ServiceExternalTrafficPolicy.Local,
            Backends = backends,
        };
    }

    /// <summary>A node that announces an address also calls from it. So that address is permitted if the node's own is.</summary>
    private static ServicePortRule WithOwnCalls(ServicePortRule rule, EndpointReach reach) => rule.SourceRanges.Any(reach.IsSelfIn)
        ? rule with
        {
            SourceRanges = [.. rule.SourceRanges, .. rule.BalancerAddresses.Select(a => AddressText.AddressOrRange($"{a}")!.Value)],
        }
        : rule;

    internal static Transport? TransportOf(string? protocol) => protocol switch
    {
        null or "" or "TCP" => Transport.Tcp,
        "UDP" => Transport.Udp,
        "SCTP" => Transport.Sctp,
        _ => null,
    };

    private static ImmutableArray<IPAddress> Addresses(IEnumerable<string> texts, AddressFamily family) =>
        [.. texts.Select(text => Parse(text, family)).OfType<IPAddress>().Distinct()];

    /// <summary>
    /// The ready endpoints. If there is none, those that are shutting down but still answer.
    /// </summary>
    internal static ImmutableArray<Backend> Backends(
        IEnumerable<EndpointSlice> slices, ServicePort port, bool alsoUnready, EndpointReach reach,
        AddressFamily family = AddressFamily.InterNetwork)
    {
        ImmutableArray<Backend> living = BackendsWithout(reach.DeadNodes, slices, port, alsoUnready, reach, family);
        if (!living.IsEmpty || reach.DeadNodes.Count == 0) return living;
        // The probes may be wrong, and a refusal would help no caller.
        return BackendsWithout(ImmutableHashSet<string>.Empty, slices, port, alsoUnready, reach, family);
    }

    private static ImmutableArray<Backend> BackendsWithout(
        IReadOnlySet<string> nodes, IEnumerable<EndpointSlice> slices, ServicePort port, bool alsoUnready, EndpointReach reach,
        AddressFamily family)
    {
        var ready = new SortedDictionary<(UInt128 Address, int Port), (Backend Backend, EndpointHints? Hints)>();
        var leaving = new SortedDictionary<(UInt128 Address, int Port), (Backend Backend, EndpointHints? Hints)>();
        foreach (EndpointSlice slice in slices)
        {
            foreach (EndpointPort target in slice.Ports)
            {
                if ((target.Name ?? "") != port.Name || TransportOf(target.Protocol) != TransportOf(port.Protocol)
                    || target.Port is not (> 0 and <= ushort.MaxValue and int number))
                {
                    continue;
                }
                foreach (Endpoint endpoint in slice.Endpoints)
                {
                    if (nodes.Contains(endpoint.NodeName ?? "")) continue;
                    bool isReady = alsoUnready || endpoint.Conditions.Ready != false;
                    if (!isReady && endpoint.Conditions is not { Serving: true, Terminating: true }) continue;
                    foreach (string text in endpoint.Addresses)
                    {
                        if (Parse(text, family) is not { } address || !reach.Reaches(endpoint, address)) continue;
                        (isReady ? ready : leaving)[(AddressRange.OrderOf(address), number)] =
                            (new Backend(address, number, reach.IsLocal(endpoint)), endpoint.Hints);
                    }
                }
            }
        }
        if (ready.Count == 0) return [.. leaving.Values.Select(one => one.Backend)];
        Func<EndpointHints?, bool> isPreferred = reach.PreferenceAmong([.. ready.Values.Select(one => one.Hints)]);
        return [.. ready.Values.Select(one => one.Backend with { IsForOthers = !isPreferred(one.Hints) })];
    }

    private static IPNetwork? ParseRange(string text, AddressFamily family) =>
        AddressText.Range(text.Trim()) is { } range && range.BaseAddress.AddressFamily == family ? range : null;

    private static IPAddress? Parse(string text, AddressFamily family) =>
        AddressText.Address(text) is { } address && address.AddressFamily == family ? address : null;
}
