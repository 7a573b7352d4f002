using System.Collections.Immutable;
using System.Net;
using Hive.Client.Kubernetes;
using Hive.Drone.Contracts;
using Hive.Network.Encryption;
using Hive.Network.FrontDoor;
using Hive.Network.Pods;
using Hive.Network.Policies;
using Hive.Network.Ports;
using Hive.Network.Segment;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Network.Keepers;

/// <summary>
/// The network of a node. Connects its pods, maintains routes to the pods of other nodes, and
/// implements Services. It follows the cluster's objects and applies each change. While no queen
/// answers, the last known state stays in force.
/// </summary>
public sealed class NodeNetwork : IAsyncDisposable
{
    /// <summary>How often the kernel is asked whether another program has changed something.</summary>
    private static readonly TimeSpan RepairEvery = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);

    /// <summary>The UDP port of the encrypted network.</summary>
    public const int WireGuardPort = TunnelDevice.FirstPort;

    private readonly PodNetwork? _pods;
    private readonly EncryptedNetwork _encrypted;
    private readonly PolicyEnforcer? _policies;
    private readonly NodeNetworkOptions _options;
    private readonly NetworkEvents _events;
    private readonly Sharing.RefusalReporter _refusals;
    private readonly NetworkView _view;
    private readonly RouteKeeper _routes;
    private readonly NetworkMembers _members;
    private readonly DnsKeeper _dns;
    private readonly ServiceKeeper _services;
    private readonly BalancerKeeper _balancers;
    private readonly IngressNode _ingress;
    private readonly AddressKeeper? _address;
    private readonly AddressObserver _observer;
    private readonly LoopGroup _loops;
    private IPAddress? _lastGateway;
    private bool _isRemoved;
    private volatile SessionView _session;

    /// <summary>Why there is no pod network although this process may make one. Empty otherwise.</summary>
    private string _lack = "";

    private NodeNetwork(
        KubernetesClient client, NodeNames names, PodNetwork? pods, IReadOnlyList<IServiceProxy> proxies, NodeNetworkOptions options,
        EncryptedNetwork encrypted)
    {
        (_pods, _options, _encrypted) = (pods, options, encrypted);
        _session = new SessionView { Standing = options.Standing };
        _events = new NetworkEvents(client, options);
        _refusals = new Sharing.RefusalReporter(_events);
        _view = new NetworkView(options);
        encrypted.Nodes = () => _view.Nodes.IsHeard ? _view.Nodes.All() : null;
        encrypted.Services = () => _view.Services.IsComplete ? _view.Services.All() : null;
        if (pods is not null)
        {
            _policies = new PolicyEnforcer(client, pods, names, options, _events)
            {
                PrivateAddresses = () => _view.IngressState.GatewayAddresses
                    .Select(one => AddressText.Address(one.Address)).OfType<IPAddress>(),
            };
            Pods = new ProtectedPodNetwork(pods, _policies);
        }
        _routes = new RouteKeeper(_view, pods, _policies, encrypted, options);
        _members = new NetworkMembers(client, _view, options);
        _dns = new DnsKeeper(_view, _members, pods, options);
        _services = new ServiceKeeper(_view, proxies, pods, options);
        var probe = new SegmentProbe(options.Address, _view.Nodes.All, options.Clock, _view.NoteChange);
        _balancers = new BalancerKeeper(_view, pods is null ? null : new(names, options.Address, options.Repairs), probe, options);
        _address = pods is null ? null : new AddressKeeper(_view, probe, names, options);
        _observer = new AddressObserver(_view, probe, () => _balancers.Held.Concat(_address?.Held ?? []), options.Node);
        _ingress = new IngressNode(client, options, _events)
        {
            AddAddresses = proxy => _address?.Describe(proxy) ?? proxy,
            Hardware = () => probe.Hardware,
        };
        _loops = options.Loops.Start([.. Loops(client)]);
    }

    /// <summary>
    /// Connects the drone's pods. Null if this process may not configure networks; pods then use
    /// the runtime's own network.
    /// </summary>
    public IPodNetwork? Pods { get; }

    /// <summary>What the node has last observed of its routes and of its pods' ports.</summary>
    public NodeSight Sight { get; private set; } = NodeSight.Empty;

    /// <summary>
    /// Returns the DNS server address for pods: that of the Service <c>kube-dns</c>, which outlasts a
    /// change of the range. Returns null if pods cannot reach it.
    /// </summary>
    public IPAddress? FindClusterDns()
    {
        if (_pods is null) return null;

        Service? service = _view.Services.Find(DnsService.Namespace, DnsService.Name);
        return DnsService.AddressOf(service, ServiceRange.Dns(_options.ServiceRanges.Primary));
    }

    /// <summary>The Services of a namespace as last heard; null before all were heard.</summary>
    public ImmutableArray<Service>? ServicesOf(string space) =>
        _view.Services.IsComplete ? [.. _view.Services.All().Where(s => s.Metadata.Namespace == space)] : null;

    /// <summary>
    /// Why the node must get no pods, or empty. Without the pod network, the pods of other machines
    /// could not reach them, and no policy would hold.
    /// </summary>
    public string Obstacle() => _lack.Length > 0 && _view.HasOtherMachines
        ? $"the pod network cannot start ({_lack}); install nftables, and restart the drone"
        : _pods is null && _options.Encryption.Ways is not null && _view.HasOtherMachines
        ? "encryptPodNetwork needs Hive's own pod network; run the drone as root"
        : "";

    /// <summary>True if the queens cannot call this drone, and it has the node's name.</summary>
    public bool IsBehindNat() =>
        _session.Standing != NameStanding.Refused && _view.OwnNode is { } own && TunnelIdentity.Of(own)?.IsBehindNat == true;

    /// <summary>Applies <see cref="NodeNetworkOptions.Settings"/> again.</summary>
    public void SettingsChanged() => _view.NoteChange();

    /// <summary>Only the machine that has the node's name answers for the addresses of load balancers.</summary>
    public void SessionChanged(SessionView session)
    {
        bool hasNewStanding = session.Standing != _session.Standing;
        _session = session;
        if (hasNewStanding) _view.NoteChange();
    }

    /// <summary>The address of this node as last heard. Null if none was heard.</summary>
    public string? KnownAddress() => _view.OwnNode is { } own ? NodeDispute.HolderOf(own) : null;

    /// <inheritdoc cref="AddressKeeper.HandOverAsync"/>
    public Task HandOverAsync() => _address?.HandOverAsync(_ingress) ?? Task.CompletedTask;

    /// <summary>Checks what this machine supports, and starts.</summary>
    public static async Task<NodeNetwork> StartAsync(KubernetesClient client, NodeNetworkOptions options, CancellationToken cancellation)
    {
        var names = new NodeNames(options.Cluster, options.Node);
        // After a reboot, the guards must stand before the first pod is connected.
        var encrypted = new EncryptedNetwork(names, options);
        await encrypted.KeepAsync(cancellation);
        (PodNetwork? pods, string problem, bool isPermitted) = await PodNetwork.TryOpenAsync(names, options, cancellation);
        if (pods is null) options.Log.NoPodNetwork(problem);
        if (pods is null && options.ServiceRanges.Families[0] == IPFamily.IPv6)
        {
            throw new DroneStartException(
                $"the cluster's pods have IPv6 addresses, which only Hive's own pod network can assign, and it cannot run here: {problem}");
        }
        List<IServiceProxy> proxies = await ServiceKeeper.OpenProxiesAsync(names, options, cancellation);
        return new NodeNetwork(client, names, pods, proxies, options, encrypted) { _lack = isPermitted ? problem : "" };
    }

    /// <summary>Removes what a stopped drone has left in the kernel.</summary>
    public static async Task RemoveLeftoversAsync(NodeNetworkOptions options, CancellationToken cancellation)
    {
        var names = new NodeNames(options.Cluster, options.Node);
        using PodNetwork? pods = (await PodNetwork.TryOpenAsync(names, options, cancellation)).Network;
        if (pods is not null) await pods.RemoveAsync();
    }

    /// <summary>Ends the WireGuard of a stopped drone. The guards stay, so pods that still run send nothing in the clear.</summary>
    public static void EndTunnel(NodeNetworkOptions options)
    {
        using var kernel = Platform.Netlink.NetlinkSocket.Open();
        new TunnelDevice(new NodeNames(options.Cluster, options.Node).WireGuard, options.Repairs).Remove(kernel);
    }

    /// <summary>
    /// Removes everything from the kernel, for a node that will not return. Otherwise it all stays,
    /// because pods continue to run without their drone.
    /// </summary>
    public async Task RemoveAsync()
    {
        await _loops.DisposeAsync();
        _isRemoved = true;
        await _services.RemoveAsync();
        if (_policies is not null) await _policies.RemoveAsync();
        if (_pods is not null) await _pods.RemoveAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _loops.DisposeAsync();
        if (!_isRemoved && !_dns.Own.IsEmpty) await _services.LendDnsAsync(_dns.Others);
        await _services.DisposeAsync();
        await _dns.DisposeAsync();
        await _members.DisposeAsync();
        await _ingress.DisposeAsync();
        await _balancers.DisposeAsync();
        _address?.Dispose();
        _policies?.Dispose();
        _pods?.Dispose();
        _encrypted.Dispose();
    }

    private IEnumerable<BackgroundLoop> Loops(KubernetesClient client)
    {
        var ports = new PortWatch(_options.Node, _options.Address, address => _pods?.NamespaceOf(address), _options.Clock);
        var keys = new KeyPublisher(client, _encrypted, _options);
        yield return OnChange("routes", ApplyRoutesAsync);
        yield return OnChange("dns", _dns.ApplyAsync);
        yield return OnChange("services", ApplyServicesAsync);
        yield return OnChange("ingress", ApplyIngressAsync);
        yield return OnChange("queen-addresses", _ => Task.FromResult(TellQueens()));
        yield return Repeat("network-repair", RepairEvery, RepairAsync);
        yield return Repeat("port-watch", LookEvery, run => LookAsync(ports, run.Cancellation));
        yield return Repeat("tunnel-key", KeyPublisher.RoundEvery, run => PublishAsync(keys, run.Cancellation));
        yield return new("network-events", _events.RunAsync);
        foreach (BackgroundLoop loop in _view.Loops(client).Concat(_ingress.Loops(_view.NoteChange))) yield return loop;
        if (_pods is null) yield break;

        var paths = new PathWatch(_pods, _view.Nodes.All, () => _session.HasSession, _options.Clock);
        var flows = new FlowGuard(_pods, _events, _options.Log);
        yield return new("network-policies", _policies!.RunAsync);
        yield return Urgent("ingress-address", run => _address!.RunAsync(_ingress, () => _session, run));
        yield return Repeat("path-probes", PathWatch.RoundEvery, run => _balancers.ProbeAsync(paths, run.Cancellation));
        yield return Repeat("address-watch", AddressObserver.RoundEvery, run => WatchAddressesAsync(run.Cancellation));
        yield return Repeat("flow-guard", FlowGuard.RoundEvery, run => flows.LookAsync(run.Cancellation));
    }

    private BackgroundLoop OnChange(string name, Func<LoopRun, Task<bool>> apply)
    {
        var loop = new ChangeLoop(apply, _options.Clock);
        _view.Changed += loop.Wake;
        return Urgent(name, loop.RunAsync);
    }

    private static BackgroundLoop Repeat(string name, TimeSpan pause, Func<LoopRun, Task> step) => Urgent(name, async run =>
    {
        while (true)
        {
            await run.PauseAsync(pause);
            await step(run);
        }
    });

    /// <summary>These loops may fail while a link is down. A growing back-off would prolong that outage.</summary>
    private static BackgroundLoop Urgent(string name, Func<LoopRun, Task> run) =>
        new(name, run) { LongestBackoff = LoopLimits.FirstBackoff };

    private async Task<bool> ApplyRoutesAsync(LoopRun run)
    {
        bool isDone = await _routes.ApplyAsync(run);
        // The DNS server listens at this address.
        IPAddress? gateway = _pods?.Gateway;
        if (!Equals(gateway, _lastGateway)) _view.NoteChange();
        _lastGateway = gateway;
        return isDone;
    }

    /// <summary>The addresses of load balancers come last, because they attract traffic for the rules.</summary>
    private async Task<bool> ApplyServicesAsync(LoopRun run)
    {
        if (!_view.IsComplete || _dns.IsStarting) return true;
        if (!await _routes.TryGuardAsync(run.Cancellation)) return false;
        bool hasRules = await _services.ApplyAsync(_dns.Own, run);
        bool hasAddresses = await _balancers.ApplyAsync(_session.Standing, run.Cancellation);
        return hasRules && hasAddresses && !_options.Encryption.IsUnguarded;
    }

    private async Task<bool> ApplyIngressAsync(LoopRun run)
    {
        if (!_view.IsComplete) return true;
        if (!await _routes.TryGuardAsync(run.Cancellation)) return false;
        bool isDone = await _ingress.ApplyAsync(
            _view.Services.All(), _view.Slices.All(), _view.ReachableNodes, _view.DeadNodes, run.Cancellation);
        return isDone && !_options.Encryption.IsUnguarded;
    }

    private bool TellQueens()
    {
        if (_view.Slices.IsHeard) _options.QueensSeen(QueenEndpoints.Of(_view.Slices.All()));
        return true;
    }

    private async Task LookAsync(PortWatch ports, CancellationToken cancellation)
    {
        PodPorts[] pods = await ports.LookAsync(_view.Slices.All(), cancellation);
        var tunnelled = (_pods?.Paths ?? []).DistinctBy(path => path.To.Node).Where(path => path.IsTunnelled);
        bool havePortsChanged = await _services.LookAtPortsAsync();
        if (havePortsChanged) _view.NoteChange();
        Sight = _ingress.Look() with
        {
            Pods = pods,
            Addresses = _observer.Faults,
            Denied = _dns.Denied?.Close() ?? [],
            FailedNames = _dns.Forwarding?.Failures.Close() ?? [],
            NameServers = _dns.Forwarding?.Outages.Close() ?? [],
            TakenPorts = _services.TakenPorts,
            Refused = _refusals.Report([.. _services.Refused, .. _policies?.Refused ?? [], .. _pods?.HostPorts.Losers ?? []]),
            Tunnels = [.. tunnelled.Select(path => path.To.Node)],
        };
    }

    private async Task WatchAddressesAsync(CancellationToken cancellation)
    {
        await _balancers.AskAgainAsync(cancellation);
        await _observer.LookAsync(cancellation);
    }

    private Task PublishAsync(KeyPublisher keys, CancellationToken cancellation) =>
        _options.AreSettingsHeard() && _session.IsEstablished && _view.OwnNode is { } own
            ? keys.KeepAsync(own, cancellation)
            : Task.CompletedTask;

    /// <summary>Restores what other programs have removed from the kernel, and reports it. Needs no queen.</summary>
    private async Task RepairAsync(LoopRun run)
    {
        await _routes.RepairAsync(run);
        await _services.RepairAsync(run);
        _balancers.Repair(_session.IsEstablished);
        if (_options.Repairs.Take() is not { } restored) return;
        _options.Log.Repaired(restored);
        _events.Warn("NetworkRepaired", $"Restored what another program had removed or changed: {restored}");
    }
}
