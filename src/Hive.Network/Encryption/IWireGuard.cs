using System.Net;

namespace Hive.Network.Encryption;

/// <summary>Another end of the tunnel.</summary>
/// <param name="Endpoint">Null if the peer has to call first.</param>
/// <param name="Keepalive">Seconds between packets that keep a NAT open. Zero: none.</param>
/// <param name="Allowed">The addresses that are sent to the peer, and accepted from it.</param>
internal sealed record TunnelPeer(string Key, IPEndPoint? Endpoint, int Keepalive, IReadOnlyList<IPNetwork> Allowed);

/// <summary>The configuration of a device. The endpoints of its peers are not read, because WireGuard changes them itself.</summary>
internal sealed record DeviceState(byte[] Secret, int Port, IReadOnlyList<TunnelPeer> Peers);

/// <summary>Configures one device of WireGuard. All methods fail with <see cref="IOException"/>.</summary>
internal interface IWireGuard
{
    Task<DeviceState> ReadAsync(CancellationToken cancellation);

    Task SetIdentityAsync(byte[] secret, int port, CancellationToken cancellation);

    Task SetPeerAsync(TunnelPeer peer, CancellationToken cancellation);

    Task RemovePeerAsync(string key, CancellationToken cancellation);
}
