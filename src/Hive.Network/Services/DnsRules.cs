using System.Net;
using Hive.Objects;

namespace Hive.Network.Services;

/// <summary>
/// Serves DNS at its address in the present <c>serviceRange</c>, also if the Service <c>kube-dns</c> has one
/// of a former range. A drone gives that address to pods until it knows the Service.
/// </summary>
public static class DnsRules
{
    /// <summary>Adds the address to each rule of <c>kube-dns</c>, unless a Service already has that address and port.</summary>
    public static ServiceTable AddTo(ServiceTable table, IPAddress address)
    {
        if (address.AddressFamily != table.Family) return table;

        HashSet<(Transport, int)> taken =
            [.. table.Rules.Where(rule => rule.ClusterAddresses.Contains(address)).Select(rule => (rule.Transport, rule.Port))];
        ServicePortRule Extend(ServicePortRule rule)
        {
            bool isDns = rule.Owner is { Kind: nameof(Service), Namespace: DnsService.Namespace, Name: DnsService.Name };
            if (!isDns || taken.Contains((rule.Transport, rule.Port))) return rule;
            return rule with { ClusterAddresses = rule.ClusterAddresses.Add(address) };
        }

        return table with { Rules = [.. table.Rules.Select(Extend)] };
    }
}
