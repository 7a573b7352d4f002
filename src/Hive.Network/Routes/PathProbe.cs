using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Hive.Network.Routes;

internal enum PathState
{
    Silent,

    /// <summary>The path carries less than the MTU of its ends, and nothing tells the sender so.</summary>
    LosesLargePackets,
    Works,
}

/// <summary>
/// Tries a path with a TCP connection to the DNS port. The other kernel accepts or refuses it and
/// acknowledges its data, so the result does not depend on the other drone's release.
/// </summary>
internal static class PathProbe
{
    // From linux/tcp.h: two socket options, and the places of tcpi_state and tcpi_bytes_acked in tcp_info.
    private const int MaxSegment = 2, Info = 11, StateAt = 0, AcknowledgedAt = 120, Established = 1;
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1), Poll = TimeSpan.FromMilliseconds(50);

    public static async Task<PathState> RunAsync(IPAddress from, IPAddress to, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(AnswerTimeout);
        bool isConnected = false;
        try
        {
            using var socket = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { LingerState = new(true, 0) };
            socket.Bind(new IPEndPoint(from, 0));
            await socket.ConnectAsync(to, NodeNames.DnsPort, limit.Token);
            isConnected = true;
            limit.CancelAfter(AnswerTimeout);
            await SendFullPacketAsync(socket, limit.Token);
            return PathState.Works;
        }
        catch (SocketException failure)
        {
            return isConnected || failure.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset
                ? PathState.Works
                : PathState.Silent;
        }
        catch (OperationCanceledException)
        {
            return isConnected ? PathState.LosesLargePackets : PathState.Silent;
        }
    }

    /// <summary>
    /// Sends one segment of the largest size, and returns when it is acknowledged or the connection has
    /// ended. It is a DNS message without its last two bytes, so the server does not answer.
    /// </summary>
    private static async Task SendFullPacketAsync(Socket socket, CancellationToken cancellation)
    {
        byte[] option = new byte[AcknowledgedAt + sizeof(long)];
        socket.GetRawSocketOption((int)ProtocolType.Tcp, MaxSegment, option.AsSpan(0, sizeof(int)));
        byte[] segment = new byte[MemoryMarshal.Read<int>(option)];
        BinaryPrimitives.WriteUInt16BigEndian(segment, (ushort)segment.Length);
        await socket.SendAsync(segment, cancellation);
        while (true)
        {
            socket.GetRawSocketOption((int)ProtocolType.Tcp, Info, option);
            if (option[StateAt] != Established || MemoryMarshal.Read<long>(option.AsSpan(AcknowledgedAt)) >= segment.Length) return;
            await Task.Delay(Poll, cancellation);
        }
    }
}
