using System.Net;
using System.Net.Sockets;
using Hive.Platform;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Hive.Network.Ingresses;

/// <summary>The listening socket of one port. It can come from the drone's last process, and go to the next.</summary>
internal sealed class IngressListener(IOptions<SocketTransportOptions> options) : IConnectionListenerFactory, IConnectionListener
{
    private const int WaitingConnections = 4096;

    /// <summary>A server that stops closes the connections without a request. So accepted clients get this time to send theirs.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _leaving = new();
    private IConnectionListener _inner = null!;
    private Socket _socket = null!;

    public EndPoint EndPoint => _inner.EndPoint;

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        options.Value.Backlog = WaitingConnections;
        options.Value.CreateBoundListenSocket = address =>
            _socket = KeptListeners.Take(address) ?? SocketTransportOptions.CreateDefaultBoundListenSocket(address);
        _inner = await new SocketTransportFactory(options, NullLoggerFactory.Instance).BindAsync(endpoint, cancellationToken);
        return this;
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return await _inner.AcceptAsync(_leaving.Token);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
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

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => _inner.UnbindAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _inner, null!) is { } bound) await bound.DisposeAsync();
        _leaving.Dispose();
    }
}
