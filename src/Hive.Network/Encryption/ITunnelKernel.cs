using System.Net;
using Hive.Platform.Netlink;

namespace Hive.Network.Encryption;

/// <summary>One drone's routing table and its rules. All methods fail with <see cref="NetlinkException"/>.</summary>
internal interface IRoutingKernel
{
    /// <summary>Returns the number of the device of WireGuard. Returns null if it is missing or down.</summary>
    int? FindDevice();

    IReadOnlyList<KernelRoute> ListRoutes();

    IReadOnlyList<KernelRule> ListRules();

    void Add(KernelRoute route);

    void Add(KernelRule rule);

    void Remove(KernelRoute route);

    void Remove(KernelRule rule);

    /// <summary>Lets the device accept and forward the packets of other machines.</summary>
    void PrepareDevice(IPAddress[] gateways);
}

/// <summary>
/// All that <see cref="TunnelApplier"/> changes on a machine. The simulator has a twin. Failures are
/// <see cref="IOException"/>s.
/// </summary>
internal interface ITunnelKernel
{
    IRoutingKernel Routing { get; }

    /// <summary>Returns this node's addresses in its pods' ranges.</summary>
    IPAddress[] ListGateways();

    /// <summary>Makes the packet filter hold the tables of <see cref="TunnelRuleset"/>.</summary>
    Task KeepFilterAsync(TunnelPlan plan, IPAddress[] gateways, CancellationToken cancellation);

    void EndOlderFlows(TunnelPlan plan);

    /// <summary>Creates the device if it is missing, and gives it the plan's peers.</summary>
    Task KeepDeviceAsync(TunnelPlan plan, CancellationToken cancellation);

    Task RemoveFilterAsync();

    void RemoveDevice();
}
