using System.Net;
using System.Net.Sockets;
using Hive.Network.Sockets;
using Hive.Platform;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Hive.Network.Ingresses;

/// <summary>The listening socket of one port. It can come from the drone's last process, and go to the next.</summary>
internal sealed class IngressListener : IConnectionListenerFactory, IConnectionListener
{
    private const int WaitingConnections = 4096;

    /// <summary>A server that stops closes the connections without a request. So accepted clients get this time to send theirs.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan AfterFailure = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _leaving = new();
    private Socket _socket = null!;

    public EndPoint EndPoint { get; private set; } = null!;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        _socket = KeptListeners.Take(endpoint) ?? SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        _socket.Listen(WaitingConnections);
        EndPoint = _socket.LocalEndPoint!;
        return ValueTask.FromResult<IConnectionListener>(this);
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (!_leaving.IsCancellationRequested)
        {
            Socket? client = null;
            try
            {
                client = await _socket.AcceptAsync(_leaving.Token);
                return new LoopConnection(client);
            }
            catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
            {
                // The client has left, the process has no free descriptor, or the server stops.
                if (client is not null) client.Dispose();
                else await Task.Delay(AfterFailure, CancellationToken.None);
            }
        }
        _socket.Dispose();
        return null;
    }

    /// <summary>Leaves new connections to the drone's next process, if it is a service.</summary>
    public async Task HandOverAsync()
    {
        if (!KeptListeners.TryKeep(_socket)) return;
        await _leaving.CancelAsync();
        await Task.Delay(Grace);
    }

    /// <summary>After the hand-over, answers tell clients to connect again. HTTP/2 has its own message for that.</summary>
    public RequestDelegate EndKeepAlive(RequestDelegate next) => context =>
    {
        if (_leaving.IsCancellationRequested && !HttpProtocol.IsHttp2(context.Request.Protocol))
        {
            context.Response.Headers.Connection = "close";
        }
        return next(context);
    };

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default) => await _leaving.CancelAsync();

    public ValueTask DisposeAsync()
    {
        _socket?.Dispose();
        _leaving.Dispose();
        return ValueTask.CompletedTask;
    }
}
