using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Hive.Network.LoadBalancers;
using Hive.Network.Nftables;
using Hive.Network.Pods;
using Hive.Network.Routes;
using Hive.Network.Services;
using Hive.Network.Userspace;
using Hive.Platform.Loops;

namespace Hive.Network;

/// <summary>Keeps the rules of Services in the node's proxies, and owns the proxies.</summary>
internal sealed class ServiceKeeper(NetworkView view, IReadOnlyList<IServiceProxy> proxies, PodNetwork? pods, NodeNetworkOptions options)
    : IAsyncDisposable
{
    /// <summary>The Service that every node answers itself.</summary>
    private const string DnsService = "kube-system/kube-dns";

    private readonly MachinePorts _ports =
        new(options.Node, proxies.OfType<UserspaceServiceProxy>().FirstOrDefault(one => one.HasNodeAddress));

    public IReadOnlyList<string> TakenPorts => _ports.Taken;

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

    /// <inheritdoc cref="MachinePorts.LookAsync"/>
    public Task<bool> LookAtPortsAsync() => _ports.LookAsync(view.Services.All(), view.Nodes.All(), pods?.HostPorts() ?? []);

    /// <summary>Returns false if it must be tried again.</summary>
    public async Task<bool> ApplyAsync(ImmutableArray<Backend> dns, LoopRun run)
    {
        await LookAtPortsAsync();
        bool isDone = true;
        foreach (IServiceProxy proxy in proxies)
        {
            if (await proxy.ApplyAsync(TableWith(dns, proxy.Family), run.Cancellation) is not { } problem) continue;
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
        foreach (IServiceProxy proxy in proxies) await proxy.ApplyAsync(TableWith(others, proxy.Family), CancellationToken.None);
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

    private ServiceTable TableWith(ImmutableArray<Backend> dns, AddressFamily family)
    {
        var own = new SortedDictionary<string, ImmutableArray<Backend>>(StringComparer.Ordinal) { [DnsService] = dns };
        var reach = new EndpointReach(options.Node, view.ReachableNodes) { FreePorts = _ports.Free, DeadNodes = view.DeadNodes };
        ServiceTable table = ServiceTable.Build(view.Services.All(), view.Slices.All(), reach, own, family);
        table = Ingresses.AddressRules.AddTo(table, view.OwnNode, options.Address);
        return ReservedPorts.Of(options, view.Nodes.All().SelectMany(NodeRange.AddressesOf)).Restrict(table);
    }
}
