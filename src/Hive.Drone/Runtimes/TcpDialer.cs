using System.Net;
using System.Net.Sockets;

namespace Hive.Drone.Runtimes;

/// <summary>Opens connections from the machine's own network.</summary>
internal static class TcpDialer
{
    public static async Task<Opened<Socket>> DialAsync(IPEndPoint target, CancellationToken cancellation)
    {
        var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(target, cancellation);
            return socket;
        }
        catch (SocketException failure)
        {
            socket.Dispose();
            return Opened<Socket>.Failed($"failed to connect to {target}: {failure.Message}");
        }
    }
}
