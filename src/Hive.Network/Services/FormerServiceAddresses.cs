using System.Net;
using Hive.Network.Routes;
using Hive.Objects;

namespace Hive.Network.Services;

/// <summary>
/// Services keep their addresses when <c>serviceRange</c> changes. Each rule that protects the range
/// must protect those addresses too.
/// </summary>
internal static class FormerServiceAddresses
{
    /// <summary>Finds the cluster addresses that are outside the present ranges.</summary>
    public static IEnumerable<IPNetwork> Find(IEnumerable<Service> services, AddressRanges present) => services
        .SelectMany(service => service.Spec.ClusterIPs)
        .Select(AddressText.Address)
        .OfType<IPAddress>()
        .Where(address => !present.All.Any(range => range.Contains(address)))
        .Select(AddressRange.Only);

    /// <summary>Returns the present ranges, and the cluster addresses outside them.</summary>
    public static IEnumerable<IPNetwork> UnionWith(AddressRanges present, IEnumerable<Service> services) =>
        present.All.Concat(Find(services, present));
}
