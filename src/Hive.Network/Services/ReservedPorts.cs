using System.Net;
using Hive.Network.Pods;
using Hive.Objects;

namespace Hive.Network.Services;

/// <summary>
/// Keeps Services and host ports off the ports of SSH and of Hive on the members' addresses. Such a rule
/// would lock out the administrator who must delete its object. Pure.
/// </summary>
internal sealed class ReservedPorts(IEnumerable<IPAddress> members, IEnumerable<int> tcpPorts)
{
    private readonly HashSet<IPAddress> _members = [.. members];
    private readonly HashSet<string> _ports =
        new(NodeBalancing.MemberPorts.Concat(tcpPorts.Select(port => $"{port}/TCP")), StringComparer.OrdinalIgnoreCase);

    public static ReservedPorts Of(NodeNetworkOptions options, IEnumerable<IPAddress> nodes)
    {
        IReadOnlyList<Uri> queens = options.Queens();
        IEnumerable<IPAddress> ofQueens = queens.Select(queen => AddressText.Address(queen.IdnHost)).OfType<IPAddress>();
        return new(
            [options.Address, .. options.MemberAddresses, .. ofQueens, .. nodes],
            [.. options.MemberPorts, .. queens.Select(queen => queen.Port)]);
    }

    public bool Allows(HostPort port)
    {
        if (!_ports.Contains($"{port.NodePort}/{port.Protocol}")) return true;
        return AddressText.Address(port.NodeAddress) is { } address && !IsMember(address);
    }

    /// <summary>Removes the reserved ports from a table. It also leaves each cluster address to its own Service.</summary>
    public ServiceTable Restrict(ServiceTable table)
    {
        HashSet<IPAddress> clusterAddresses = [.. table.Rules.SelectMany(rule => rule.ClusterAddresses)];
        return table with
        {
            Rules = [.. table.Rules.Select(rule => Restrict(rule, clusterAddresses))],
            NodeAddresses = [.. table.Rules.SelectMany(rule => rule.BalancerAddresses).Where(IsMember).Union(table.NodeAddresses)],
        };
    }

    private ServicePortRule Restrict(ServicePortRule rule, HashSet<IPAddress> clusterAddresses)
    {
        bool isReserved = _ports.Contains($"{rule.Port}/{rule.Transport}");
        bool IsTaken(IPAddress address) => clusterAddresses.Contains(address) || (isReserved && IsMember(address));
        return rule with
        {
            ExternalAddresses = rule.ExternalAddresses.RemoveAll(IsTaken),
            BalancerAddresses = rule.BalancerAddresses.RemoveAll(IsTaken),
            IsOnNode = rule.IsOnNode && !isReserved,
            NodePort = _ports.Contains($"{rule.NodePort}/{rule.Transport}") ? 0 : rule.NodePort,
        };
    }

    private bool IsMember(IPAddress address) => IPAddress.IsLoopback(address) || _members.Contains(address);
}
