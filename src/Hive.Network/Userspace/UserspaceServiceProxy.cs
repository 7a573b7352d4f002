using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Hive.Network.Services;

namespace Hive.Network.Userspace;

/// <summary>
/// Serves node ports in this process, for machines without nftables, and for the loopback
/// address, from which the kernel does not forward to other interfaces. TCP only. Cluster addresses are not supported,
/// because they belong to no interface.
/// </summary>
public sealed class UserspaceServiceProxy(IPAddress listenOn) : IServiceProxy
{
    private readonly SortedDictionary<int, PortForwarder> _forwarders = [];

    public string Name => "userspace";

    public AddressFamily Family => listenOn.AddressFamily;

    /// <summary>True if the node's own address is served here and not by the kernel, for load balancers on the nodes.</summary>
    public bool HasNodeAddress { get; init; }

    /// <summary>The ports of load balancers that the last table had and that are not served.</summary>
    public IReadOnlyList<string> Unserved { get; private set; } = [];

    public async ValueTask<string?> ApplyAsync(ServiceTable table, CancellationToken cancellation)
    {
        var wanted = new SortedDictionary<int, ServicePortRule>();
        foreach (ServicePortRule rule in table.Rules)
        {
            if (rule is { Transport: Transport.Tcp, NodePort: > 0, Backends.IsEmpty: false }) wanted.TryAdd(rule.NodePort, rule);
        }
        ServicePortRule[] balanced = [.. table.Rules.Where(rule => HasNodeAddress && rule is { IsOnNode: true, Backends.IsEmpty: false })];
        static bool CanServe(ServicePortRule rule) => rule is { Transport: Transport.Tcp, RestrictsSources: false };
        foreach (ServicePortRule rule in balanced.Where(CanServe)) wanted.TryAdd(rule.Port, rule);
        foreach (int port in _forwarders.Keys.Except(wanted.Keys).ToArray())
        {
            await _forwarders[port].DisposeAsync();
            _forwarders.Remove(port);
        }
        var problems = new List<string>();
        foreach ((int port, ServicePortRule rule) in wanted)
        {
            if (_forwarders.TryGetValue(port, out PortForwarder? present))
            {
                present.SetBackends(EndpointsOf(rule));
                continue;
            }
            (PortForwarder? started, string? problem) = PortForwarder.TryStart(new IPEndPoint(listenOn, port), EndpointsOf(rule));
            if (started is not null) _forwarders[port] = started;
            else problems.Add($"{rule.Name}: {problem}");
        }
        Unserved = [.. balanced.Where(rule => !CanServe(rule) || !_forwarders.ContainsKey(rule.Port))
            .Select(rule => $"{rule.Port}/{rule.Transport}".ToUpperInvariant())];
        return problems.Count == 0 ? null : string.Join("; ", problems);
    }

    /// <summary>Nothing stays in the kernel.</summary>
    public Task RemoveAsync() => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (PortForwarder forwarder in _forwarders.Values) await forwarder.DisposeAsync();
        _forwarders.Clear();
    }

    private static ImmutableArray<IPEndPoint> EndpointsOf(ServicePortRule rule) =>
        [.. rule.PreferredBackends.Select(b => new IPEndPoint(b.Address, b.Port))];
}
