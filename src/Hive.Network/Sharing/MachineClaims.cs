using System.Net;
using Hive.Network.Ports;
using Hive.Network.Services;
using Hive.Objects;

namespace Hive.Network.Sharing;

/// <summary>A transport and port at an address. Without an address, it is that port of every node.</summary>
internal readonly record struct PortClaim(IPAddress? Address, Transport Transport, int Port)
{
    /// <summary>Such as <c>53/UDP</c>.</summary>
    public string PortKey => $"{Port}/{Transport}".ToUpperInvariant();

    public override string ToString() => Address is null ? $"the node's port {PortKey}" : $"the port {PortKey} of {Address}";
}

/// <summary>The addresses and ports that the machines and the cluster itself use. No object gets them.</summary>
/// <param name="Own">The addresses of this node.</param>
/// <param name="Members">The addresses of all nodes and queens.</param>
/// <param name="Reserved">The ports of SSH and of Hive, such as <c>22/TCP</c>.</param>
/// <param name="Ranges">The addresses of pods and the cluster addresses of Services.</param>
internal sealed record MachineClaims(
    IReadOnlySet<IPAddress> Own, IReadOnlySet<IPAddress> Members, IReadOnlySet<string> Reserved, IReadOnlyList<IPNetwork> Ranges)
{
    /// <summary>The sockets on which programs of this machine listen.</summary>
    public IReadOnlySet<PortClaim> Listening { get; init; } = new HashSet<PortClaim>();

    public static MachineClaims Of(
        NodeNetworkOptions options, IEnumerable<IPAddress> own, IEnumerable<IPAddress> nodes, IEnumerable<IPNetwork> podRanges)
    {
        IReadOnlyList<Uri> queens = options.Queens();
        IEnumerable<IPAddress> ofQueens = queens.Select(queen => AddressText.Address(queen.IdnHost)).OfType<IPAddress>();
        IEnumerable<string> ofHive = options.MemberPorts.Concat(queens.Select(queen => queen.Port)).Select(port => $"{port}/TCP");
        HashSet<IPAddress> ofNode = [options.Address, .. own];
        HashSet<IPAddress> members = [.. ofNode, .. options.MemberAddresses, .. ofQueens, .. nodes];
        HashSet<string> reserved = [.. NodeBalancing.MemberPorts, .. ofHive];
        return new MachineClaims(ofNode, members, reserved, [.. options.ServiceRanges.All, .. podRanges]);
    }

    /// <summary>Reads <see cref="Listening"/> for some port numbers. Returns null if the sockets cannot be read.</summary>
    public static async Task<HashSet<PortClaim>?> ReadListeningAsync(HashSet<int> ports)
    {
        if (ports.Count == 0) return [];
        if (await Listeners.ReadAsync(null) is not { } tcp) return null;
        IEnumerable<PortClaim> all = tcp.Select(at => ClaimOf(at, Transport.Tcp))
            .Concat(Listeners.OfUdp().Select(at => ClaimOf(at, Transport.Udp)));
        return [.. all.Where(claim => ports.Contains(claim.Port))];
    }

    public bool IsMember(IPAddress? address) => address is null || IPAddress.IsLoopback(address) || Members.Contains(address);

    public bool IsListening(PortClaim claim)
    {
        if (claim.Address is not { } address) return Own.Any(own => IsListening(claim with { Address = own }));
        bool isOwn = Own.Contains(address) || IPAddress.IsLoopback(address);
        return Listening.Contains(claim) || (isOwn && Listening.Contains(claim with { Address = null }));
    }

    private static PortClaim ClaimOf(IPEndPoint socket, Transport transport)
    {
        IPAddress address = socket.Address.IsIPv4MappedToIPv6 ? socket.Address.MapToIPv4() : socket.Address;
        bool isAny = address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
        return new PortClaim(isAny ? null : address, transport, socket.Port);
    }
}
