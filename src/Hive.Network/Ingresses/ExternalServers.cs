using System.Net;
using System.Net.Sockets;
using Hive.Network.Routes;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Platform.Netlink;
using Microsoft.AspNetCore.Http;

namespace Hive.Network.Ingresses;

/// <summary>
/// Resolves the name of an ExternalName Service. Its author must not reach the cluster's own addresses
/// that way, because that would pass by the passwords and policies of other namespaces.
/// </summary>
/// <param name="isLocal">True if the server may be on a loopback address, because only this machine can call the proxy.</param>
internal sealed class ExternalServers(bool isLocal)
{
    /// <summary>The header of RFC 8586. It ends a request whose server leads back to the same route.</summary>
    private const string LoopHeader = "CDN-Loop";

    /// <summary>The addresses of pods, Services, members and load balancers.</summary>
    public IReadOnlyList<IPNetwork> ClusterRanges { get; set; } = [];

    public static IPNetwork[] RangesOf(
        NodeNetworkOptions options, IEnumerable<Node> nodes, IEnumerable<Service> services, IngressState state)
    {
        IEnumerable<string> ofNodes = nodes.SelectMany(node => node.Status.Addresses.Select(one => one.Address).Concat(node.Spec.PodCIDRs));
        IEnumerable<string> ofBalancers = services.SelectMany(service => service.Status.LoadBalancer.Ingress).Select(entry => entry.Ip);
        IEnumerable<string> ofProxy = state.Addresses.Select(one => one.Address);
        IEnumerable<IPNetwork> ofServices = FormerServiceAddresses.UnionWith(options.ServiceRanges, services);
        return
        [
            .. options.PodRanges, .. ofServices, .. options.MemberAddresses.Select(AddressRange.Only),
            .. ofNodes.Concat(ofBalancers).Concat(ofProxy).Select(AddressText.AddressOrRange).OfType<IPNetwork>(),
        ];
    }

    /// <summary>Returns false if the request was sent to this target before.</summary>
    public static bool TryMark(IHeaderDictionary headers, IngressTarget target)
    {
        string mark = "hive-" + target.AffinityKeys[0];
        if (headers[LoopHeader].ToString().Contains(mark, StringComparison.Ordinal)) return false;
        headers.Append(LoopHeader, mark);
        return true;
    }

    /// <exception cref="SocketException">The name is unknown, or has only forbidden addresses.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        IPAddress[] allowed = [.. (await System.Net.Dns.GetHostAddressesAsync(host, cancellation)).Where(MayCall)];
        return allowed.Length > 0 ? allowed : throw new SocketException((int)SocketError.AccessDenied);
    }

    public bool MayCall(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        if (IPAddress.IsLoopback(address)) return isLocal;
        if (!ExternalAuthClient.MayCall(address, isLocal) || ClusterRanges.Any(range => range.Contains(address))) return false;
        using var kernel = NetlinkSocket.Open();
        return RouteRequests.Find(kernel, address) is not { IsLocal: true };
    }
}
