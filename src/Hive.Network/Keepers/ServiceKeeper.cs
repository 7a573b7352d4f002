using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Hive.Network.Nftables;
using Hive.Network.Pods;
using Hive.Network.Services;
using Hive.Network.Sharing;
using Hive.Network.Userspace;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Network;

/// <summary>Keeps the rules of Services in the node's proxies, and owns the proxies.</summary>
internal sealed class ServiceKeeper(NetworkView view, IReadOnlyList<IServiceProxy> proxies, PodNetwork? pods, NodeNetworkOptions options)
    : IAsyncDisposable
{
    /// <summary>The Service that every node answers itself.</summary>
    private const string DnsKey = $"{DnsService.Namespace}/{DnsService.Name}";

    /// <summary>The proxy that has the node's address in place of the kernel. It cannot take a port that is in use.</summary>
    private readonly UserspaceServiceProxy? _userspace = proxies.OfType<UserspaceServiceProxy>().FirstOrDefault(one => one.HasNodeAddress);

    private volatile HashSet<PortClaim> _listening = [];
    private volatile PortClaim[] _hostPorts = [];
    private volatile RefusedRule[] _refused = [];
    private volatile string[] _takenPorts = [];

    public IReadOnlyList<string> TakenPorts => _userspace?.Unserved ?? _takenPorts;

    public IEnumerable<RefusedRule> Refused => _refused.Concat(proxies.OfType<NftServiceProxy>().SelectMany(proxy => proxy.Refused));

    /// <summary>Uses the kernel where this machine allows it.</summary>
    public static async Task<List<IServiceProxy>> OpenProxiesAsync(
        NodeNames names, NodeNetworkOptions options, CancellationToken cancellation)
    {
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
        return proxies;
    }

    /// <summary>
    /// Finds out which of the Services' ports the machine's programs and the pods have. Returns true if
    /// that has changed.
    /// </summary>
    public async Task<bool> LookAtPortsAsync()
    {
        HashSet<int> wanted = _userspace is not null ? [] : [.. view.Services.All()
            .Where(service => service.Spec.ExternalIPs.Count + service.Status.LoadBalancer.Ingress.Count > 0)
            .SelectMany(service => service.Spec.Ports, (_, port) => port.Port)];
        HashSet<PortClaim> listening = await MachineClaims.ReadListeningAsync(wanted) ?? _listening;
        PortClaim[] hostPorts = [.. (pods?.WantedHostPorts() ?? []).Where(one => wanted.Contains(one.Port))];
        bool hasChanged = !listening.SetEquals(_listening) || !hostPorts.SequenceEqual(_hostPorts);
        (_listening, _hostPorts) = (listening, hostPorts);
        return hasChanged;
    }

    /// <summary>Returns false if it must be tried again.</summary>
    public async Task<bool> ApplyAsync(ImmutableArray<Backend> dns, LoopRun run)
    {
        await LookAtPortsAsync();
        pods?.SetFormerServiceAddresses([.. FindAddressesOfFormerRanges()]);
        Dictionary<AddressFamily, ServiceTable> tables = Decide(dns);
        bool isDone = true;
        foreach (IServiceProxy proxy in proxies)
        {
            if (await proxy.ApplyAsync(tables[proxy.Family], run.Cancellation) is not { } problem) continue;
            isDone = false;
            Report(proxy, problem, run);
        }
        return isDone;
    }

    /// <summary>Restores what other programs have removed from the kernel.</summary>
    public async Task RepairAsync(LoopRun run)
    {
        foreach (NftServiceProxy proxy in proxies.OfType<NftServiceProxy>())
        {
            if (await proxy.RepairAsync(run.Cancellation) is { } problem) Report(proxy, problem, run);
        }
    }

    /// <summary>Lets other nodes answer the pods' DNS queries while this drone is stopped, because its pods continue to run.</summary>
    public async Task LendDnsAsync(ImmutableArray<Backend> others)
    {
        if (others.IsEmpty) return;
        Dictionary<AddressFamily, ServiceTable> tables = Decide(others);
        foreach (IServiceProxy proxy in proxies) await proxy.ApplyAsync(tables[proxy.Family], CancellationToken.None);
    }

    public async Task RemoveAsync()
    {
        foreach (IServiceProxy proxy in proxies) await proxy.RemoveAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IServiceProxy proxy in proxies) await proxy.DisposeAsync();
    }

    private void Report(IServiceProxy proxy, string problem, LoopRun run)
    {
        options.Log.ProxyRefused(proxy.Name, problem);
        // The other proxy fails only for a port that is in use, which is normal for several drones on one machine.
        if (proxy is NftServiceProxy) run.Fail(problem);
    }

    private Dictionary<AddressFamily, ServiceTable> Decide(ImmutableArray<Backend> dns)
    {
        EndpointSlice[] slices = [.. view.Slices.All()];
        var shares = new ServiceShares(view.Services.All(), slices);
        MachineClaims machine = DescribeMachine();
        PortArbiter[] arbiters = [.. proxies.Select(proxy => proxy.Family).Distinct()
            .Select(family => new PortArbiter(machine, WantedTable(shares.Admitted, slices, dns, family), _hostPorts))];
        foreach (PortArbiter arbiter in arbiters) pods?.HostPorts.Follow(arbiter);
        _refused = [.. shares.Refused, .. arbiters.SelectMany(arbiter => arbiter.Losers)];
        _takenPorts = [.. arbiters.SelectMany(arbiter => arbiter.TakenPorts).Distinct()];
        return arbiters.ToDictionary(arbiter => arbiter.Table.Family, arbiter => arbiter.Table);
    }

    private MachineClaims DescribeMachine()
    {
        Node[] nodes = [.. view.Nodes.All()];
        IEnumerable<IPAddress> own = nodes.Where(node => node.Name == options.Node).SelectMany(NodeRange.AddressesOf);
        IEnumerable<IPNetwork> ofPods = NodeRange.Of(nodes).Select(range => range.Pods);
        var claims = MachineClaims.Of(options, own, nodes.SelectMany(NodeRange.AddressesOf), ofPods);
        return claims with { Listening = _listening, Ranges = [.. claims.Ranges, .. FindAddressesOfFormerRanges()] };
    }

    private IEnumerable<IPNetwork> FindAddressesOfFormerRanges() => FormerServiceAddresses.Find(view.Services.All(), options.ServiceRanges);

    private ServiceTable WantedTable(List<Service> services, EndpointSlice[] slices, ImmutableArray<Backend> dns, AddressFamily family)
    {
        var own = new SortedDictionary<string, ImmutableArray<Backend>>(StringComparer.Ordinal) { [DnsKey] = dns };
        bool isBalancer = view.OwnNode?.Metadata.Labels.ContainsKey(NodeOutline.NoBalancingLabel) == false;
        var reach = new EndpointReach(options.Node, view.ReachableNodes) { IsBalancer = isBalancer, DeadNodes = view.DeadNodes };
        ServiceTable table = ServiceTable.Build(services, slices, reach, own, family);
        table = DnsRules.AddTo(table, ServiceRange.Dns(options.ServiceRanges.Primary));
        if (pods is not null) table = new Ingresses.CallerRules(options.Node, view.ReachableNodes, family).AddTo(table, view.IngressState);
        return Ingresses.AddressRules.AddTo(table, view.OwnNode, options.Address);
    }
}
