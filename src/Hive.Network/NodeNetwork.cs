using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Hive.Client.Kubernetes;
using Hive.Drone;
using Hive.Drone.Shell;
using Hive.Drone.Runtimes;
using Hive.Drone.Session;
using Hive.Network.Dns;
using Hive.Network.Encryption;
using Hive.Network.Feed;
using Hive.Network.Ingresses;
using Hive.Network.Kernel;
using Hive.Network.LoadBalancers;
using Hive.Network.Nftables;
using Hive.Network.Pods;
using Hive.Network.Policies;
using Hive.Network.Ports;
using Hive.Network.Routes;
using Hive.Network.Services;
using Hive.Network.Userspace;
using Hive.Objects;
using Hive.Objects.Contracts;
using Microsoft.Extensions.Logging;

namespace Hive.Network;

/// <summary>Configuration of a node's network.</summary>
public sealed record NodeNetworkOptions
{
    /// <summary>Name of the node.</summary>
    public required string Node { get; init; }

    /// <summary>Identifies the cluster: the fingerprint of its authority.</summary>
    public required string Cluster { get; init; }

    /// <summary>The node's own address.</summary>
    public required IPAddress Address { get; init; }

    /// <summary>The ranges of the Services' cluster addresses.</summary>
    public required AddressRanges ServiceRanges { get; init; }

    /// <summary>The drone's data directory.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>The ports for Ingresses.</summary>
    public IngressPorts Ingress { get; init; } = IngressPorts.Usual;

    /// <summary>For listening on all addresses of the cluster's families. The one of IPv6 includes IPv4.</summary>
    internal IPAddress AnyAddress => ServiceRanges.Families.Contains(IPFamily.IPv6) ? IPAddress.IPv6Any : IPAddress.Any;

    /// <summary>Told which queens live, whenever Services or their endpoints have changed.</summary>
    public Action<IReadOnlyList<Uri>> QueensSeen { get; init; } = _ => { };

    /// <summary>The cluster's settings as last known. Call <see cref="NodeNetwork.SettingsChanged"/> after a change.</summary>
    public Func<ClusterSettings> Settings { get; init; } = () => ClusterSettings.Defaults;

    /// <summary>Returns true once a queen has answered this process's request for the settings.</summary>
    public Func<bool> AreSettingsHeard { get; init; } = () => true;

    /// <summary>True if a queen has refused to send the settings, as those of an earlier release do.</summary>
    public Func<bool> AreSettingsRefused { get; init; } = () => false;

    /// <summary>Is called when other nodes show that the settings have changed.</summary>
    public Action AskForSettings { get; init; } = () => { };

    /// <summary>The ranges from which all nodes get those of their pods.</summary>
    public IReadOnlyList<IPNetwork> PodRanges { get; init; } = [];

    /// <summary>Returns the addresses of the queens' API.</summary>
    public Func<IReadOnlyList<Uri>> Queens { get; init; } = () => [];

    public int DronePort { get; init; }

    /// <summary>All ports of queens and drones.</summary>
    public IReadOnlyList<int> MemberPorts { get; init; } = [];

    /// <summary>The queens' addresses in the cluster file, and their shared one.</summary>
    public IReadOnlyList<IPAddress> MemberAddresses { get; init; } = [];

    internal EncryptionState Encryption { get; } = new();

    /// <summary>Holds until <see cref="NodeNetwork.SessionChanged"/> is called.</summary>
    public NameStanding Standing { get; init; }

    public required ILogger Log { get; init; }

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Collects what all parts of the network restore in the kernel.</summary>
    internal Repairs Repairs { get; } = new();

    /// <summary>Where a collection is stored for a start without queens.</summary>
    internal string StateFile(string name) => Path.Combine(DataDirectory, "network", "known", name);
}

/// <summary>
/// The network of a node. Connects its pods, maintains routes to the pods of other nodes, and
/// implements Services. It follows the cluster's objects and applies each change. While no queen
/// answers, the last known state stays in force.
/// </summary>
public sealed class NodeNetwork : IAsyncDisposable
{
    /// <summary>Changes within this time are applied together, because a rollout causes many.</summary>
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    /// <summary>How often the kernel is asked whether another program has changed something.</summary>
    private static readonly TimeSpan RepairEvery = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);

    /// <summary>The Service that every node answers itself.</summary>
    private const string DnsService = "kube-system/kube-dns";

    /// <summary>The UDP port of the encrypted network.</summary>
    public const int WireGuardPort = TunnelDevice.FirstPort;

    /// <summary>Port of each node's DNS server, at the node's address in the pods' range.</summary>
    internal const int DnsPort = 10_053;

    private readonly PodNetwork? _pods;
    private readonly EncryptedNetwork _encrypted;
    private readonly PolicyEnforcer? _policies;
    private readonly AddressAnnouncer? _announcer;
    private readonly HealthCheckServer _healthChecks;
    private readonly MachinePorts _machinePorts;
    private readonly IngressNode _ingress;
    private readonly IReadOnlyList<IServiceProxy> _proxies;
    private readonly NodeNetworkOptions _options;
    private readonly NetworkEvents _events;
    private readonly Followed<Node> _nodes;
    private readonly Followed<Service> _services;
    private readonly Followed<EndpointSlice> _slices;
    private readonly Channel<bool> _changed =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;
    private DnsServer? _dns;
    private IPEndPoint? _dnsAddress;
    private bool _isRemoved;
    private int _publishedKeys;
    private volatile SessionView _session;
    private volatile IReadOnlySet<string> _deadNodes = ImmutableHashSet<string>.Empty;
    private volatile IPAddress[] _takenOver = [];

    /// <summary>Why there is no pod network although this process may make one. Empty otherwise.</summary>
    private string _lack = "";

    private NodeNetwork(
        KubernetesClient client, NodeNames names, PodNetwork? pods, IReadOnlyList<IServiceProxy> proxies, NodeNetworkOptions options,
        EncryptedNetwork encrypted)
    {
        (_pods, _proxies, _options, _encrypted) = (pods, proxies, options, encrypted);
        _session = new SessionView { Standing = options.Standing };
        _events = new NetworkEvents(client, options);
        _nodes = new("/api/v1/nodes", options.StateFile("nodes")) { Accept = NodeOutline.Accept, AreSame = NodeOutline.AreSame };
        _services = new("/api/v1/services", options.StateFile("services"));
        _slices = new("/apis/discovery.k8s.io/v1/endpointslices", options.StateFile("endpointslices"));
        encrypted.Nodes = () => _nodes.IsHeard ? _nodes.All() : null;
        encrypted.Services = () => _services.IsComplete ? _services.All() : null;
        var keys = new KeyPublisher(client, encrypted, options);
        if (pods is not null)
        {
            _policies = new PolicyEnforcer(client, pods, names, options, _events);
            _announcer = new AddressAnnouncer(names, options.Address, options.Repairs);
            Pods = new ProtectedPodNetwork(pods, _policies);
        }
        _machinePorts = new MachinePorts(options.Node, proxies.OfType<UserspaceServiceProxy>().FirstOrDefault(one => one.HasNodeAddress));
        _healthChecks = new HealthCheckServer(options.AnyAddress);
        _ingress = new IngressNode(client, options, _events);
        var ports = new PortWatch(options.Node, options.Address, address => pods?.NamespaceOf(address), options.Clock);
        PathWatch? paths = pods is null ? null : new(pods, _nodes.All, () => _session.HasSession, options.Clock);
        _work = Task.WhenAll(
            RepeatAsync(LookEvery, cancellation => LookAsync(ports, cancellation)),
            _ingress.RunAsync(Wake, _stop.Token),
            _nodes.RunAsync(client, Wake, options.Log, options.Clock, _stop.Token),
            _services.RunAsync(client, Wake, options.Log, options.Clock, _stop.Token),
            _slices.RunAsync(client, Wake, options.Log, options.Clock, _stop.Token),
            _policies?.RunAsync(_stop.Token) ?? Task.CompletedTask,
            _events.RunAsync(_stop.Token),
            RepeatAsync(RepairEvery, RepairAsync),
            RepeatAsync(KeyPublisher.RoundEvery, cancellation => PublishAsync(keys, cancellation)),
            paths is null ? Task.CompletedTask : RepeatAsync(PathWatch.RoundEvery, cancellation => ProbeAsync(paths, cancellation)),
            pods is null ? Task.CompletedTask : RepeatAsync(FlowGuard.RoundEvery, new FlowGuard(pods, _events, options.Log).LookAsync),
            RunAsync());
    }

    /// <summary>
    /// Connects the drone's pods. Null if this process may not configure networks; pods then use
    /// the runtime's own network.
    /// </summary>
    public IPodNetwork? Pods { get; }

    /// <summary>What the node has last observed of its routes and of its pods' ports.</summary>
    public NodeSight Sight { get; private set; } = NodeSight.Empty;

    /// <summary>
    /// The DNS server address for pods: that of the Service <c>kube-dns</c>. Null if pods cannot
    /// reach it.
    /// </summary>
    public IPAddress? ClusterDns => _pods is null ? null : ServiceRange.Dns(_options.ServiceRanges.Primary);

    /// <summary>The Services of a namespace as last heard; null before all were heard.</summary>
    public ImmutableArray<Service>? ServicesOf(string space) =>
        _services.IsComplete ? [.. _services.All().Where(s => s.Metadata.Namespace == space)] : null;

    /// <summary>
    /// Why the node must get no pods, or empty. Without the pod network, the pods of other machines
    /// could not reach them, and no policy would hold.
    /// </summary>
    public string Obstacle() => _lack.Length > 0 && _nodes.All().Any(IsOtherMachine)
        ? $"the pod network cannot start ({_lack}); install nftables, and restart the drone"
        : _pods is null && _options.Encryption.Ways is not null && _nodes.All().Any(IsOtherMachine)
        ? "encryptPodNetwork needs Hive's own pod network; run the drone as root"
        : "";

    /// <summary>True if the queens cannot call this drone, and it has the node's name.</summary>
    public bool IsBehindNat() =>
        _session.Standing != NameStanding.Refused && OwnNode is { } own && TunnelIdentity.Of(own)?.IsBehindNat == true;

    private Node? OwnNode => _nodes.All().FirstOrDefault(node => node.Name == _options.Node);

    /// <summary>Services and Ingresses use no endpoints of other nodes if nothing keeps their calls encrypted.</summary>
    private IEnumerable<Node> ReachableNodes => _nodes.All().Where(node => !_options.Encryption.IsUnguarded || !IsOtherMachine(node));

    private bool IsOtherMachine(Node node) => node.Name != _options.Node
        && NodeRange.AddressesOf(node) is [var address, ..] && !IPAddress.IsLoopback(address) && !address.Equals(_options.Address);

    /// <summary>Applies <see cref="NodeNetworkOptions.Settings"/> again.</summary>
    public void SettingsChanged() => Wake();

    /// <summary>Only the machine that has the node's name answers for the addresses of load balancers.</summary>
    public void SessionChanged(SessionView session)
    {
        bool hasNewStanding = session.Standing != _session.Standing;
        _session = session;
        if (hasNewStanding) Wake();
    }

    /// <summary>The address of this node as last heard. Null if none was heard.</summary>
    public string? KnownAddress() => _nodes.All().Where(node => node.Name == _options.Node).Select(NodeDispute.HolderOf).FirstOrDefault();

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
        var proxies = new List<IServiceProxy>();
        foreach (IPNetwork range in options.ServiceRanges.All)
        {
            bool isIPv4 = range.BaseAddress.AddressFamily == AddressFamily.InterNetwork;
            (NftServiceProxy? kernel, string? refusal) =
                await NftServiceProxy.TryCreateAsync(names, cancellation, range.BaseAddress.AddressFamily, options.Repairs);
            if (kernel is not null)
            {
                IPAddress loopback = isIPv4 ? IPAddress.Loopback : IPAddress.IPv6Loopback;
                proxies.AddRange([kernel, new UserspaceServiceProxy(loopback) { HasNodeAddress = loopback.Equals(options.Address) }]);
            }
            else if (isIPv4) proxies.Add(new UserspaceServiceProxy(IPAddress.Any) { HasNodeAddress = true });
            if (kernel is null) options.Log.ServicesByUserspace(refusal);
        }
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
        await StopAsync();
        _isRemoved = true;
        foreach (IServiceProxy proxy in _proxies) await proxy.RemoveAsync();
        if (_policies is not null) await _policies.RemoveAsync();
        if (_pods is not null) await _pods.RemoveAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (!_isRemoved && _dns is not null) await LendDnsAsync();
        foreach (IServiceProxy proxy in _proxies) await proxy.DisposeAsync();
        if (_dns is not null) await _dns.DisposeAsync();
        await _ingress.DisposeAsync();
        await _healthChecks.DisposeAsync();
        _announcer?.Dispose();
        _policies?.Dispose();
        _pods?.Dispose();
        _encrypted.Dispose();
        _stop.Dispose();
    }

    private async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _work;
    }

    private void Wake() => _changed.Writer.TryWrite(true);

    private async Task RunAsync()
    {
        await using ITimer retry = _options.Clock.CreateTimer(_ => Wake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        try
        {
            while (await _changed.Reader.WaitToReadAsync(_stop.Token))
            {
                await Task.Delay(Gather, _options.Clock, _stop.Token);
                _changed.Reader.TryRead(out _);
                // A new change is applied at once, even after a failure. For example, a new node fails until the cluster has assigned a
                // range to it.
                retry.Change(await TryApplyAsync() ? Timeout.InfiniteTimeSpan : RetryAfter, Timeout.InfiniteTimeSpan);
            }
        }
        catch (OperationCanceledException)
        {
            // The drone is stopping.
        }
    }

    /// <summary>Runs a step until the drone stops. An unexpected exception is logged, and must not end the loop.</summary>
    private async Task RepeatAsync(TimeSpan pause, Func<CancellationToken, Task> step)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(pause, _options.Clock, _stop.Token);
                await step(_stop.Token);
            }
            catch (Exception failure)
            {
                if (!_stop.IsCancellationRequested) _options.Log.ChangeNotApplied(failure, failure.Message);
            }
        }
    }

    private async Task LookAsync(PortWatch ports, CancellationToken cancellation)
    {
        PodPorts[] pods = await ports.LookAsync(_slices.All(), cancellation);
        var tunnelled = (_pods?.Paths ?? []).DistinctBy(path => path.To.Node).Where(path => path.IsTunnelled);
        bool havePortsChanged = await _machinePorts.LookAsync(_services.All(), _nodes.All(), _pods?.HostPorts() ?? []);
        if (havePortsChanged) Wake();
        Sight = _ingress.Look() with
        {
            Pods = pods,
            TakenPorts = _machinePorts.Taken,
            Tunnels = [.. tunnelled.Select(path => path.To.Node)],
        };
    }

    /// <summary>Probes the other nodes, and takes the traffic and the addresses from those that are dead.</summary>
    private async Task ProbeAsync(PathWatch paths, CancellationToken cancellation)
    {
        IReadOnlySet<string> dead = await paths.ProbeAsync(cancellation);
        if (!dead.SetEquals(_deadNodes))
        {
            _deadNodes = dead;
            _options.Log.DeadNodesChanged(dead.Count == 0 ? "none" : string.Join(", ", dead.Order(StringComparer.Ordinal)));
            Wake();
        }
        IPAddress[] orphaned = TakeoverRule.Of(_options.Node, _services.All(), _slices.All(), _nodes.All(), dead);
        IPAddress[] unanswered = await _announcer!.FindUnansweredAsync(orphaned, _options.Clock, cancellation);
        if (unanswered.SequenceEqual(_takenOver)) return;
        _takenOver = unanswered;
        Wake();
    }

    private Task PublishAsync(KeyPublisher keys, CancellationToken cancellation) =>
        _options.AreSettingsHeard() && _session.IsEstablished && OwnNode is { } own ? keys.KeepAsync(own, cancellation) : Task.CompletedTask;

    /// <summary>Queens of an earlier release have no settings. Their refusal means "off" only while no node has a key.</summary>
    private bool KnowsWhetherToEncrypt() => _options.AreSettingsHeard()
        || (_options.AreSettingsRefused() && (_encrypted.IsWanted || _nodes.All().All(node => TunnelIdentity.Of(node) is null)));

    /// <summary>Pods are cut off until all nodes have switched. So the first node that switches makes the others ask.</summary>
    private void NoticeSwitch()
    {
        int published = _nodes.All().Count(node => node.Metadata.Annotations.ContainsKey(TunnelIdentity.Annotation));
        if (_encrypted.IsWanted ? published < _publishedKeys : published > _publishedKeys) _options.AskForSettings();
        _publishedKeys = published;
    }

    /// <summary>Restores what other programs have removed from the kernel, and reports it. Needs no queen.</summary>
    private async Task RepairAsync(CancellationToken cancellation)
    {
        // Policies come first, so that no pod is reachable again before it is protected.
        if (_policies is not null && await _policies.RepairAsync(cancellation) is { } open) _options.Log.PoliciesRefused(open);
        await _encrypted.KeepAsync(cancellation);
        if (_pods is not null) await _pods.RepairAsync(cancellation);
        foreach (NftServiceProxy proxy in _proxies.OfType<NftServiceProxy>())
        {
            if (await proxy.RepairAsync(cancellation) is { } problem) _options.Log.ProxyRefused(proxy.Name, problem);
        }
        if (_announcer?.Repair() is { } refused) _options.Log.AddressNotAnnounced(refused);
        string? unsent = _announcer?.Repeat(_session.IsEstablished, AnnouncementRule.Candidates(_nodes.All()));
        if (unsent is not null) _options.Log.AddressNotAnnounced(unsent);
        if (_options.Repairs.Take() is not { } restored) return;
        _options.Log.Repaired(restored);
        _events.Warn("NetworkRepaired", $"Restored what another program had removed or changed: {restored}");
    }

    /// <summary>
    /// Like <see cref="ApplyAsync"/>. An unexpected exception is logged, and must not end the loop: all later changes of Services, routes and
    /// names would be ignored.
    /// </summary>
    private async Task<bool> TryApplyAsync()
    {
        try
        {
            return await ApplyAsync();
        }
        catch (Exception failure) when (!_stop.IsCancellationRequested)
        {
            _options.Log.ChangeNotApplied(failure, failure.Message);
            return false;
        }
    }

    /// <summary>False if something must be tried again.</summary>
    private async Task<bool> ApplyAsync()
    {
        // The guards are written for these nodes or for newer ones.
        bool hasNodes = _nodes.IsComplete;
        ImmutableArray<NodeRange> ranges = NodeRange.Of(_nodes.All());
        // A node that joins must not send anything before it knows whether to encrypt.
        bool isJoining = _nodes.IsHeard && _pods?.Nodes.IsEmpty != false;
        if (isJoining && !KnowsWhetherToEncrypt()) return false;
        NoticeSwitch();
        await _encrypted.KeepAsync(_stop.Token);
        bool all = true;
        if (_pods is not null && hasNodes)
        {
            await _pods.ApplyAsync(ranges, _stop.Token);
            all &= _pods.Problem.Length == 0 && await _policies!.RefreshAsync(_stop.Token) is null;
        }
        if (!hasNodes || !_services.IsComplete || !_slices.IsComplete) return all;
        if (_slices.IsHeard) _options.QueensSeen(QueenEndpoints.Of(_slices.All()));
        all &= await KeepDnsAsync();
        await _machinePorts.LookAsync(_services.All(), _nodes.All(), _pods?.HostPorts() ?? []);
        ImmutableArray<Backend> ownDns = _dnsAddress is { } dns ? [new Backend(dns.Address, dns.Port, true)] : [];
        foreach (IServiceProxy proxy in _proxies)
        {
            if (await proxy.ApplyAsync(TableWith(ownDns, proxy.Family), _stop.Token) is not { } problem) continue;
            all = false;
            _options.Log.ProxyRefused(proxy.Name, problem);
        }
        all &= await BalanceAsync();
        return await _ingress.ApplyAsync(_services.All(), _slices.All(), ReachableNodes, _deadNodes, _stop.Token) && all;
    }

    /// <summary>
    /// Applies load balancer addresses and health check ports. False if something must be tried
    /// again.
    /// </summary>
    private async Task<bool> BalanceAsync()
    {
        ImmutableArray<IPAddress> own = AnnouncementRule.Of(_options.Node, _services.All(), _slices.All(), _nodes.All());
        string? refused = _session.Standing switch
        {
            NameStanding.Acting => _announcer?.Apply([.. own.Union(_takenOver)]),
            NameStanding.Refused => _announcer?.Apply([]),
            _ => null,
        };
        if (refused is not null) _options.Log.AddressNotAnnounced(refused);
        string? closed = await _healthChecks.ApplyAsync(HealthCheck.Of(_options.Node, _services.All(), _slices.All()));
        if (closed is not null) _options.Log.HealthChecksClosed(closed);
        return refused is null && closed is null;
    }

    private ServiceTable TableWith(ImmutableArray<Backend> dns, AddressFamily family)
    {
        var own = new SortedDictionary<string, ImmutableArray<Backend>>(StringComparer.Ordinal) { [DnsService] = dns };
        var reach = new EndpointReach(_options.Node, ReachableNodes) { FreePorts = _machinePorts.Free, DeadNodes = _deadNodes };
        ServiceTable table = ServiceTable.Build(_services.All(), _slices.All(), reach, own, family);
        return ReservedPorts.Of(_options, _nodes.All().SelectMany(NodeRange.AddressesOf)).Restrict(table);
    }

    /// <summary>
    /// Lets other nodes answer the pods' DNS queries while this drone is stopped, because its pods
    /// continue to run.
    /// </summary>
    private async Task LendDnsAsync()
    {
        ImmutableArray<Backend> others = [.. NodeRange.Of(_nodes.All()).Where(n => n.Node != _options.Node)
            .Select(n => new Backend(AddressRange.Gateway(n.Pods), DnsPort, false))];
        if (others.IsEmpty) return;
        foreach (IServiceProxy proxy in _proxies) await proxy.ApplyAsync(TableWith(others, proxy.Family), CancellationToken.None);
    }

    /// <summary>
    /// Runs this node's DNS server at its address in the pods' range, and updates its names. False
    /// if it cannot run.
    /// </summary>
    private async Task<bool> KeepDnsAsync()
    {
        if (_pods?.Gateway is not { } gateway || ClusterDns is not { } clusterAddress) return true;
        var at = new IPEndPoint(gateway, DnsPort);
        ClusterSettings settings = _options.Settings();
        var names = new ClusterNames(_services.All(), _slices.All(), _nodes.All(), settings);
        if (!at.Equals(_dnsAddress))
        {
            if (_dns is not null) await _dns.DisposeAsync();
            (_dns, _dnsAddress) = (null, null);
            try
            {
                _dns = DnsServer.Start(at, new Upstream(() => Upstream.ServersOfMachine(clusterAddress), _options.Clock), _options.Log);
                _dnsAddress = at;
            }
            catch (SocketException failure)
            {
                _options.Log.DnsNotStarted($"{at}", failure.Message);
                return false;
            }
        }
        _dns!.Upstream.Forwarders = settings.Get(SettingTable.DnsForwarders);
        _dns.Names = names;
        return true;
    }
}
