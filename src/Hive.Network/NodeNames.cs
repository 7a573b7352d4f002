using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Hive.Network;

/// <summary>
/// Names of all objects that this drone creates in the kernel. Each contains a hash of cluster and
/// drone, so that several drones and clusters on one machine do not affect each other.
/// </summary>
/// <param name="cluster">Identifies the cluster: the fingerprint of its authority.</param>
public sealed class NodeNames(string cluster, string node)
{
    /// <summary>Port of each node's DNS server, at the node's address in the pods' range.</summary>
    public const int DnsPort = 10_053;

    /// <summary>Prefixes of the interfaces of all drones.</summary>
    public const string AnyPodLink = "hv", AnyWireGuard = "hwg";

    // An interface name has at most 15 characters: "hv", the hash, and an address in hexadecimal.
    private const int HashLength = 5;
    private readonly string _id = Hash($"{cluster}\0{node}");
    private readonly string _cluster = Hash(cluster);

    /// <summary>Prefix of the interfaces to this drone's pods.</summary>
    public string PodLinkPrefix => AnyPodLink + _id;

    /// <summary>This drone's device of the encrypted network.</summary>
    public string WireGuard => AnyWireGuard + _id;

    /// <summary>
    /// The interface to the pod with this address. The last four bytes tell a node's pods apart in
    /// each family.
    /// </summary>
    public string PodLink(IPAddress address) => PodLinkPrefix + Convert.ToHexStringLower(address.GetAddressBytes()[^4..]);

    /// <summary>The cluster's tunnel device. All drones of a cluster on the same machine share it.</summary>
    public string Tunnel => "hx" + _cluster;

    /// <summary>The tunnel's 24-bit network number.</summary>
    public int TunnelNetwork => int.Parse(_cluster, NumberStyles.HexNumber, CultureInfo.InvariantCulture) + 1;

    /// <summary>
    /// Metric of this drone's routes. The kernel keeps routes with the same target but different
    /// metrics apart.
    /// </summary>
    public int RouteMetric => 1024 + int.Parse(_id, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    /// <summary>Label of this drone's own address in the pods' range.</summary>
    public string GatewayLabel => "lo:" + PodLinkPrefix;

    /// <summary>Label of the load balancer addresses for which this drone answers.</summary>
    public string BalancerLabel => "lo:hl" + _id;

    /// <summary>Label of the Ingress's address, while this drone answers for it.</summary>
    public string IngressLabel => "lo:hi" + _id;

    /// <summary>Label of the address from which this drone tries the tunnel.</summary>
    public string TrialLabel => "lo:ht" + _id;

    /// <summary>Name of an nftables table.</summary>
    public string Table(string purpose) => $"hive-{_id}-{purpose}";

    /// <summary>
    /// A hardware address derived from an IP address, so that every node knows it without a request
    /// on the segment.
    /// </summary>
    public static PhysicalAddress HardwareOf(IPAddress address) => new(address.AddressFamily == AddressFamily.InterNetwork
        ? [0x02, 0x48, .. address.GetAddressBytes()]
        : [0x02, .. SHA256.HashData(address.GetAddressBytes())[..5]]);

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..HashLength];
}
