using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Hive.Network.Feed;
using Hive.Network.Kernel;
using Hive.Network.LoadBalancers;
using Hive.Network.Routes;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Netlink;

namespace Hive.Network.Encryption;

/// <summary>
/// Carries out <see cref="SettingTable.EncryptPodNetwork"/> on Linux. A folder with the key and the nodes exists
/// while encryption is on, for a start without queens.
/// </summary>
internal sealed class EncryptedNetwork(NodeNames names, NodeNetworkOptions options) : IDisposable
{
    private const int UsualMtu = 1500;
    private static readonly AddressFamily[] Families = [AddressFamily.InterNetwork, AddressFamily.InterNetworkV6];
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly TunnelApplier _applier = new(new TunnelRoutes(names, options.Repairs), options.Encryption);
    private readonly TunnelFilter _filter = new(names, options);
    private readonly TunnelDevice _device = new(names.WireGuard, options.Repairs);
    private StoredCollection<Node>? _stored;
    private ImmutableSortedDictionary<string, Node>? _nodes;
    private IEnumerable<Service>? _services;
    private TunnelKey? _key;
    private volatile string? _refusedKey;
    private bool _isRemoved;
    private long _keptFor = -1;

    /// <summary>Returns null until a queen has sent the nodes. The stored ones count until then.</summary>
    public Func<IEnumerable<Node>?> Nodes { get; set; } = () => null;

    /// <summary>Returns null until the Services are known.</summary>
    public Func<IEnumerable<Service>?> Services { get; set; } = () => null;

    public bool IsWanted => TunnelApplier.IsWanted(
        options.Settings().Get(SettingTable.EncryptPodNetwork), options.AreSettingsHeard(), wasOn: Directory.Exists(Folder));

    private EncryptionState State => options.Encryption;

    private string Folder => Path.Combine(options.DataDirectory, "network", "wireguard");

    /// <summary>Compares the kernel with the setting and the nodes, and writes what differs.</summary>
    public Task KeepAsync(CancellationToken cancellation) => KeepAsync(change: null, cancellation);

    /// <summary>Does the same, unless another caller has done it since this change.</summary>
    /// <param name="change">See <see cref="NetworkView.Changes"/>.</param>
    public async Task KeepAsync(long? change, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            if (change <= _keptFor) return;
            bool isWanted = IsWanted;
            if (!isWanted && _isRemoved) return;
            using NetlinkSocket kernel = NetlinkSocket.Open();
            string? failure = isWanted
                ? await EncryptAsync(kernel, cancellation)
                : await TunnelApplier.TryAsync(() => RemoveAsync(kernel));
            string problem = failure is null ? "" : $"encryptPodNetwork cannot be applied: {failure}";
            if (failure is not null && problem != State.Problem) options.Log.EncryptionFails(problem);
            State.Problem = problem;
            _keptFor = change ?? _keptFor;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>The next pass makes a new key pair.</summary>
    public void Replace(string key) => _refusedKey = key;

    public void Dispose() => _turn.Dispose();

    /// <summary>Returns the first failure. The other steps run all the same.</summary>
    private async Task<string?> EncryptAsync(NetlinkSocket kernel, CancellationToken cancellation)
    {
        _isRemoved = false;
        _services = Services() ?? _services ?? new StoredCollection<Service>(options.StateFile("services")).Read(options.Log) ?? [];
        TunnelPlan plan = Plan(kernel, _services);
        (string? failure, string? flows) = await _applier.ApplyAsync(new Linux(this, kernel, names), plan, cancellation);
        (State.Port, State.Applied) = (_device.Port, failure is null ? Tuple.Create(_key!.Public, _device.Port) : null);
        return failure ?? flows;
    }

    private async Task RemoveAsync(NetlinkSocket kernel)
    {
        var linux = new Linux(this, kernel, names);
        bool wasOn = State.Ways is not null || Directory.Exists(Folder) || linux.Routing.ListRules().Count > 0;
        (_key, _stored, _nodes) = (null, null, null);
        if (wasOn)
        {
            await _applier.RemoveAsync(linux);
            if (Directory.Exists(Folder)) RemoveFolder();
        }
        (State.Ways, State.Applied, State.Port, State.IsUnguarded) = (null, null, 0, false);
        _isRemoved = true;
    }

    private void RemoveFolder()
    {
        foreach (string file in Directory.GetFiles(Folder)) File.Delete(file);
        Directory.Delete(Folder);
    }

    private TunnelPlan Plan(NetlinkSocket kernel, IEnumerable<Service> services)
    {
        // Each drone of this machine has a route to its own range, with its own metric.
        HashSet<(int, IPNetwork)> here =
            [.. Families.SelectMany(family => RouteRequests.List(kernel, null, family)).Select(route => (route.Metric, route.To))];
        IEnumerable<TunnelNode> nodes =
            from node in KnownNodes().Select(TunnelNode.Of)
            let its = new NodeNames(options.Cluster, node.Name)
            let isHere = node.Name == options.Node || node.Ranges.Any(range => here.Contains((its.RouteMetric, range)))
            select node with { IsHere = isHere, Rank = TunnelRoutes.RankOf(its) };
        IPAddress[] queens = [.. options.Queens().Select(queen => AddressText.Address(queen.IdnHost)).OfType<IPAddress>()];
        // If the machines themselves lie in the pods' range, only the nodes' parts of it can be guarded.
        IEnumerable<IPNetwork> ranges = options.PodRanges.Where(range => !queens.Append(options.Address).Any(range.Contains));
        IEnumerable<IPNetwork> ofServices = FormerServiceAddresses.UnionWith(options.ServiceRanges, services);
        return new TunnelPlan(options.Node, nodes, ranges, [.. queens.Select(AddressRange.Only), .. ofServices])
        {
            Balancers = [.. AnnouncementRule.All(services).Select(AddressRange.Only)],
        };
    }

    private IEnumerable<Node> KnownNodes()
    {
        _stored ??= new StoredCollection<Node>(Path.Combine(Folder, "nodes"));
        IEnumerable<Node> nodes = Nodes() ?? _nodes?.Values ?? _stored.Read(options.Log)
            ?? new StoredCollection<Node>(options.StateFile("nodes")).Read(options.Log) ?? [];
        if (_nodes is null || !_nodes.Values.SequenceEqual(nodes))
        {
            _nodes = nodes.ToImmutableSortedDictionary(node => node.Name, node => node, StringComparer.Ordinal);
        }
        _stored.Write(_nodes, options.Log);
        return _nodes.Values;
    }

    private TunnelKey LoadKey()
    {
        if (_key is not null && _key.Public != _refusedKey) return _key;
        string file = Path.Combine(Folder, "key");
        PrivateFiles.CreateFolder(Folder);
        if (_key is not null) File.Delete(file);
        return _key = TunnelKey.Load(file, $"{options.Node} {options.Address}");
    }

    private int MtuOf(NetlinkSocket kernel)
    {
        int index = RouteRequests.ListAddresses(kernel, "", options.Address.AddressFamily)
            .FirstOrDefault(own => own.Address.Equals(options.Address)).Link;
        return LinkRequests.List(kernel).FirstOrDefault(link => link.Index == index && index != KernelPass.Loopback)?.Mtu ?? UsualMtu;
    }

    /// <summary>This machine during one pass.</summary>
    private sealed class Linux(EncryptedNetwork network, NetlinkSocket kernel, NodeNames names) : ITunnelKernel
    {
        public IRoutingKernel Routing { get; } = new NetlinkRouting(kernel, names);

        public IPAddress[] ListGateways() =>
        [
            .. Families.SelectMany(family => RouteRequests.ListAddresses(kernel, names.GatewayLabel, family))
                .Where(one => one.IsOurs).Select(one => one.Address),
        ];

        public Task KeepFilterAsync(TunnelPlan plan, IPAddress[] gateways, CancellationToken cancellation) =>
            network._filter.KeepAsync(plan, gateways, network._services!, cancellation);

        public void EndOlderFlows(TunnelPlan plan) => network._filter.EndOlderFlows(plan);

        public Task KeepDeviceAsync(TunnelPlan plan, CancellationToken cancellation) =>
            network._device.KeepAsync(kernel, network.LoadKey(), plan, network.MtuOf(kernel), cancellation);

        public Task RemoveFilterAsync() => network._filter.RemoveAsync();

        public void RemoveDevice()
        {
            if (LinkRequests.IndexOf(kernel, names.WireGuard) is not null) network._device.Remove(kernel);
        }
    }
}
