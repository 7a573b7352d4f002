using System.Net;
using System.Net.Http;
using System.Net.Sockets;
using Hive.Platform;

// Not in Hive.Platform: Hive.Client.Connections forwards this name, and a file that imports both namespaces could use neither.
namespace Hive;

/// <summary>
/// Opens connections to other machines, also for a <see cref="SocketsHttpHandler"/>. After a new
/// connection, that handler reads the remote address. If the server is killed at that moment, a plain
/// <see cref="SocketException"/> reaches the caller, who expects only
/// <see cref="HttpRequestException"/>. So this class reads the address while connecting, where
/// errors are still converted. The socket remembers it.
/// </summary>
public static class Dialing
{
    /// <summary>
    /// A machine that loses its power closes no connection. If it answers none of these probes, the
    /// connection ends after ten seconds. Otherwise a client that only reads would wait for ever.
    /// </summary>
    private const int SecondsBeforeProbes = 5, SecondsBetweenProbes = 1, Probes = 5;

    /// <summary>For use as <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public static ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation) =>
        ConnectAsync(context.DnsEndPoint, cancellation);

    /// <summary>Connects over TCP. The addresses of a name are tried side by side.</summary>
    /// <exception cref="SocketException">Nothing answers at the address, or the connection ended at
    /// once.</exception>
    public static ValueTask<Stream> ConnectAsync(EndPoint to, CancellationToken cancellation) =>
        to is DnsEndPoint named && !IPAddress.TryParse(named.Host, out _)
            ? AddressRace.ConnectAsync(named, cancellation)
            : ConnectAsync(CreateSocket(), to, cancellation);

    /// <summary>Connects a socket. Closes it on failure.</summary>
    /// <exception cref="SocketException">Nothing answers at the address, or the connection ended at
    /// once.</exception>
    public static async ValueTask<Stream> ConnectAsync(Socket socket, EndPoint to, CancellationToken cancellation)
    {
        try
        {
            await socket.ConnectAsync(to, cancellation);
            _ = socket.RemoteEndPoint;
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Creates a TCP socket whose connection ends when the other machine is gone.</summary>
    public static Socket CreateSocket()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, SecondsBeforeProbes);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, SecondsBetweenProbes);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);
        return socket;
    }
}
