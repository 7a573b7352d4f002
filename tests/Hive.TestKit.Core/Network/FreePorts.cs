using System.Net;
using System.Net.Sockets;

namespace Hive.TestKit;

/// <summary>
/// Ports for servers that a test starts and restarts. A port stays reserved until this process
/// ends, so no other test can get it, in this process or another. The ports are below those of
/// Services (30,000) and of outgoing connections.
/// </summary>
public static class FreePorts
{
    private const int First = 12_000, Last = 29_999;

    /// <summary>
    /// A bound socket that does not listen reserves its port. A server can still use the port,
    /// because both sides allow reuse.
    /// </summary>
    private static readonly List<Socket> Reservations = [];

    public static IReadOnlyList<int> Take(int count)
    {
        var ports = new List<int>(count);
        while (ports.Count < count)
        {
            int port = Random.Shared.Next(First, Last + 1);
            if (TryReserve(port)) ports.Add(port);
        }
        return ports;
    }

    /// <summary>Reserves this port, unless it is reserved or in use.</summary>
    public static bool TryReserve(int port)
    {
        // For ProtocolType.Tcp, .NET allows reuse just before it binds, so that two reservations of one port would both succeed.
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            socket.Dispose();
            return false;
        }
        // Set after binding, so that the reservation succeeds only if nothing else uses the port.
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        lock (Reservations) Reservations.Add(socket);
        return true;
    }
}
