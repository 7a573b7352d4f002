using System.Net;
using System.Net.Sockets;
using Hive.Network.Pods;

namespace Hive.Network.Routes;

/// <summary>The path from this node's pods to those of another machine, as it is routed now.</summary>
/// <param name="Gateway">This node's address in the range of its pods.</param>
/// <param name="Trial">This node's address for probes through the tunnel. Null if the tunnel is not tried.</param>
/// <param name="Way">How the other node is reached, in words.</param>
internal sealed record NodePath(NodeRange To, IPAddress Gateway, IPAddress? Trial, string Way)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Sends one probe on the path of the pods' packets, and one through the tunnel if that is tried.</summary>
    public async Task<(bool Works, bool TunnelWorks)> ProbeAsync(CancellationToken cancellation)
    {
        Task<bool> tunnel = Trial is null ? Task.FromResult(false) : IsAnsweredAsync(Trial, To.Pods.BaseAddress, cancellation);
        return (await IsAnsweredAsync(Gateway, AddressRange.Gateway(To.Pods), cancellation), await tunnel);
    }

    /// <summary>
    /// Opens a TCP connection to the DNS port. The other kernel accepts or refuses it, so the answer
    /// does not depend on the other drone's release or on whether it runs.
    /// </summary>
    private static async Task<bool> IsAnsweredAsync(IPAddress from, IPAddress to, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(AnswerTimeout);
        try
        {
            using var socket = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { LingerState = new(true, 0) };
            socket.Bind(new IPEndPoint(from, 0));
            await socket.ConnectAsync(to, NodeNetwork.DnsPort, limit.Token);
            return true;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return failure is SocketException { SocketErrorCode: SocketError.ConnectionRefused or SocketError.ConnectionReset };
        }
    }
}
