using System.Net;
using Hive.Network.Encryption;
using Hive.Network.Nftables;
using Hive.Platform.Netlink;
using Hive.Simulation.World;

namespace Hive.Simulation.Encryption;

/// <summary>The parts of a machine that a fault can make refuse all changes.</summary>
[Flags]
internal enum TunnelParts { None = 0, Routes = 1, Filter = 2, Device = 4 }

/// <summary>The twin of one machine's routing rules, routing table, packet filter and device.</summary>
/// <param name="changed">Is called after each single change. It may end the drone with a <see cref="SimulatedCrash"/>.</param>
internal sealed class SimTunnelKernel(Action changed) : ITunnelKernel, IRoutingKernel
{
    private const int FirstDevice = 10;

    private readonly List<KernelRoute> _routes = [];
    private readonly List<KernelRule> _rules = [];
    private int _devices;

    public IRoutingKernel Routing => this;

    public TunnelParts Refusing { get; set; }

    public int? Device { get; private set; }

    /// <summary>Null without the table.</summary>
    public NftContents? Filter { get; set; }

    /// <summary>Null until the pod network has started.</summary>
    public IPAddress? Gateway { get; set; }

    public int? FindDevice() => Device;

    public IReadOnlyList<KernelRoute> ListRoutes() => [.. _routes];

    public IReadOnlyList<KernelRule> ListRules() => [.. _rules];

    public IPAddress[] ListGateways() => Gateway is null ? [] : [Gateway];

    public void Add(KernelRoute route) => Change(TunnelParts.Routes, () =>
    {
        _routes.RemoveAll(old => old.To == route.To && old.Metric == route.Metric);
        _routes.Add(route);
    });

    public void Add(KernelRule rule) => Change(TunnelParts.Routes, () => _rules.Add(rule));

    public void Remove(KernelRoute route) => Change(TunnelParts.Routes, () => _routes.Remove(route));

    public void Remove(KernelRule rule) => Change(TunnelParts.Routes, () => _rules.Remove(rule));

    public void PrepareDevice(IPAddress[] gateways)
    {
        // The options of the device concern only packets that arrive through it.
    }

    public Task KeepFilterAsync(TunnelPlan plan, IPAddress[] gateways, CancellationToken cancellation)
    {
        var drone = new IPEndPoint(IPAddress.Any, 0);
        Change(TunnelParts.Filter, () => Filter = TunnelRuleset.Write(NftFamily.IPv4, plan, gateways.FirstOrDefault(), [], drone));
        return Task.CompletedTask;
    }

    public void EndOlderFlows(TunnelPlan plan)
    {
        // The twin tracks no connections.
    }

    public Task KeepDeviceAsync(TunnelPlan plan, CancellationToken cancellation)
    {
        Change(TunnelParts.Device, () => Device ??= FirstDevice + _devices++);
        return Task.CompletedTask;
    }

    public Task RemoveFilterAsync()
    {
        Change(TunnelParts.Filter, () => Filter = null);
        return Task.CompletedTask;
    }

    /// <summary>The routes through the device end with it.</summary>
    public void RemoveDevice()
    {
        _routes.RemoveAll(route => route.Link == Device);
        Device = null;
    }

    public void FlushRules() => _rules.Clear();

    public void FlushRoutes() => _routes.Clear();

    private void Change(TunnelParts part, Action write)
    {
        if (Refusing.HasFlag(part)) throw new NetlinkException(NetlinkException.NotPermitted, $"{part} refuses");
        write();
        changed();
    }
}
