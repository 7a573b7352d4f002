using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Hive.Network.Dns;
using Hive.Network.Pods;
using Hive.Network.Routes;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Network;

/// <summary>Runs this node's DNS server at its address in the pods' range, and updates its names.</summary>
internal sealed class DnsKeeper(NetworkView view, NetworkMembers members, PodNetwork? pods, NodeNetworkOptions options) : IAsyncDisposable
{
    private DnsServer? _server;
    private volatile IPEndPoint? _address;
    private volatile bool _hasTried;

    /// <summary>True until the first attempt to start. The rules of an earlier process must stay so long, because they lend DNS.</summary>
    public bool IsStarting => !_hasTried && pods?.Gateway is not null;

    /// <summary>This node's server, if it runs.</summary>
    public ImmutableArray<Backend> Own => _address is { } at ? [new Backend(at.Address, at.Port, true)] : [];

    public DeniedNames? Denied => _server?.Denied;

    public Upstream? Forwarding => _server?.Upstream;

    /// <summary>The servers of the other nodes.</summary>
    public ImmutableArray<Backend> Others =>
    [
        .. NodeRange.Of(view.Nodes.All())
            .Where(range => range.Node != options.Node)
            .Select(range => new Backend(AddressRange.Gateway(range.Pods), NodeNames.DnsPort, false)),
    ];

    /// <summary>Returns false if it must be tried again.</summary>
    public async Task<bool> ApplyAsync(LoopRun run)
    {
        if (pods is null || !view.IsComplete) return true;
        if (pods.Gateway is not { } gateway) return false;
        IPEndPoint? before = _address;
        try
        {
            await ServeAsync(new IPEndPoint(gateway, NodeNames.DnsPort), run);
            return _server is not null;
        }
        finally
        {
            bool isNews = !_hasTried || !Equals(before, _address);
            _hasTried = true;
            if (isNews) view.NoteChange();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        (_server, _address) = (null, null);
    }

    private async Task ServeAsync(IPEndPoint at, LoopRun run)
    {
        ClusterSettings settings = options.Settings();
        EndpointSlice[] slices = [.. view.Slices.All()];
        List<Service> admitted = new Sharing.ServiceShares(view.Services.All(), slices).Admitted;
        var names = new ClusterNames(admitted, slices, view.Nodes.All(), settings, await members.ReadAsync());
        if (!at.Equals(_address)) await DisposeAsync();
        _server ??= TryStart(at, run);
        if (_server is null) return;
        _server.Upstream.Forwarders = settings.Get(SettingTable.DnsForwarders);
        _server.PartyOf = pods!.PartyOf;
        _server.Names = names;
        _address = at;
    }

    private DnsServer? TryStart(IPEndPoint at, LoopRun run)
    {
        Service? service = view.Services.Find(DnsService.Namespace, DnsService.Name);
        IPAddress clusterAddress = DnsService.AddressOf(service, ServiceRange.Dns(options.ServiceRanges.Primary));
        try
        {
            return DnsServer.Start(at, new Upstream(() => Upstream.ServersOfMachine(clusterAddress), options.Clock), options.Log);
        }
        catch (SocketException failure)
        {
            options.Log.DnsNotStarted($"{at}", failure.Message);
            run.Fail($"the DNS server cannot listen on {at}: {failure.Message}");
            return null;
        }
    }
}
