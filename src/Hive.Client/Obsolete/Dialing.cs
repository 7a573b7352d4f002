using System.Net;
using System.Net.Sockets;

namespace Hive.Client.Connections;

/// <summary>The former place of <see cref="Hive.Dialing"/>.</summary>
[Obsolete("Use Hive.Dialing.")]
public static class Dialing
{
    public static ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation) =>
        Hive.Dialing.ConnectAsync(context, cancellation);

    public static ValueTask<Stream> ConnectAsync(EndPoint to, CancellationToken cancellation) =>
        Hive.Dialing.ConnectAsync(to, cancellation);

    public static ValueTask<Stream> ConnectAsync(Socket socket, EndPoint to, CancellationToken cancellation) =>
        Hive.Dialing.ConnectAsync(socket, to, cancellation);

    public static Socket CreateSocket() => Hive.Dialing.CreateSocket();
}
