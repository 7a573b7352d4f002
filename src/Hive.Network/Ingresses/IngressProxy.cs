using System.Collections.Immutable;
using System.Net;
using System.Net.Security;
using System.Text;
using Hive.Network.Feed;
using Hive.Network.Ingresses.Guards;
using Hive.Network.Sockets;
using Hive.Objects.Contracts;
using Hive.Platform;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Hive.Network.Ingresses;

/// <summary>The HTTP servers of a node for Ingresses. Their ports are open only while there is an Ingress.</summary>
internal sealed class IngressProxy : IAsyncDisposable
{
    /// <summary>Clients connect to the former holder of the address until they hear of the new one.</summary>
    private const int MoveMilliseconds = 5000;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);
    private readonly IPAddress _address;
    private readonly IngressPorts _ports;
    private readonly Func<HostAt, SslStreamCertificateContext> _certificates;
    private readonly RouteHandler _routes;
    private readonly ClientSockets _sockets;
    private IngressTable _table = IngressTable.Empty;

    /// <summary>Connections from before this tick count end after their next answer. Zero if none was shed.</summary>
    private long _shedBefore;

    private int _connections;

    /// <summary>Servers by port. Replaced as a whole, because requests read it concurrently.</summary>
    private ImmutableSortedDictionary<int, WebApplication> _open = ImmutableSortedDictionary<int, WebApplication>.Empty;

    public IngressProxy(
        IPAddress address, IngressPorts ports, Func<HostAt, SslStreamCertificateContext> certificates,
        Func<SecretName, PasswordSecret?> passwords, ClientSockets? sockets = null)
    {
        (_address, _ports, _certificates) = (address, ports, certificates);
        _sockets = sockets ?? ClientSockets.OfProcess;
        _routes = new RouteHandler(passwords, Answers, _sockets, isLocal: IPAddress.IsLoopback(address));
    }

    /// <inheritdoc cref="RouteHandler.Challenges"/>
    public Func<string, string?> Challenges { get => _routes.Challenges; init => _routes.Challenges = value; }

    public RouteHandler Routes => _routes;

    public RouteAnswers Answers { get; } = new(TimeProvider.System);

    /// <summary>The ports that are currently open.</summary>
    public ImmutableArray<int> Open => [.. _open.Keys];

    /// <summary>True while a client is connected, also between its requests.</summary>
    public bool HasConnections => Volatile.Read(ref _connections) > 0;

    /// <summary>Why each port could not be opened at its last failed attempt.</summary>
    public Dictionary<int, string> Refusals { get; } = [];

    /// <summary>
    /// Uses this table from the next request on. Returns null, or the ports that could not be
    /// opened and why.
    /// </summary>
    public async Task<string?> ApplyAsync(IngressTable table, CancellationToken cancellation)
    {
        Answers.Apply(table);
        Volatile.Write(ref _table, table);
        if (table.IsEmpty) await CloseAsync();
        var problems = new List<string>();
        foreach ((int port, bool isTls) in table.IsEmpty ? [] : new[] { (_ports.Http, false), (_ports.Https, true) })
        {
            if (port == 0 || _open.ContainsKey(port)) continue;
            WebApplication server = Build(port, isTls);
            try
            {
                await server.StartAsync(cancellation);
                _open = _open.Add(port, server);
            }
            catch (Exception taken) when (taken is IOException or System.Net.Sockets.SocketException)
            {
                await server.DisposeAsync();
                Refusals[port] = taken.GetBaseException().Message;
                problems.Add($"port {port}: {Refusals[port]}");
            }
        }
        KeptListeners.CloseUnused();
        return problems.Count == 0 ? null : string.Join("; ", problems);
    }

    /// <summary>Ends each present connection after its next answer, so that its client connects to the address's new holder.</summary>
    public void ShedConnections() => Volatile.Write(ref _shedBefore, Environment.TickCount64 + MoveMilliseconds);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_open.Values.Select(server => ListenerOf(server).HandOverAsync()));
        await CloseAsync();
        _routes.Dispose();
    }

    private static IngressListener ListenerOf(WebApplication server) =>
        (IngressListener)server.Services.GetRequiredService<IConnectionListenerFactory>();

    private async Task CloseAsync()
    {
        foreach (WebApplication server in _open.Values)
        {
            using var limit = new CancellationTokenSource(StopTimeout);
            await server.StopAsync(limit.Token);
            await server.DisposeAsync();
        }
        _open = _open.Clear();
    }

    private async Task AdmitAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        Interlocked.Increment(ref _connections);
        try
        {
            await _sockets.TryAdmitAsync(1, () => next(connection));
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }

    private WebApplication Build(int port, bool isTls)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.ClearProviders();
        builder.Services.AddHttpForwarder();
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            ProxyLimits.Apply(kestrel.Limits);
            // Latin-1 maps each byte to one character and back, so values of headers pass unchanged.
            kestrel.RequestHeaderEncodingSelector = kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;
            kestrel.Listen(_address, port, listen =>
            {
                listen.Protocols = isTls ? HttpProtocols.Http1AndHttp2 : HttpProtocols.Http1;
                listen.Use(next => connection => AdmitAsync(connection, next));
                if (isTls)
                {
                    listen.Use(next => LoopConnection.NoteHandshake(next, begins: true));
                    listen.UseHttps(new TlsHandshakeCallbackOptions
                    {
                        HandshakeTimeout = ProxyLimits.HeadTimeout,
                        OnConnection = connection => ValueTask.FromResult(TlsFor(connection)),
                    });
                    listen.Use(next => LoopConnection.NoteHandshake(next, begins: false));
                }
                listen.Use(RequestLineReader.Install);
            });
        });
        builder.Services.RemoveAll<IConnectionListenerFactory>().AddSingleton<IConnectionListenerFactory, IngressListener>();
        WebApplication server = builder.Build();
        server.Use(ListenerOf(server).EndKeepAlive);
        server.Use(LoopConnection.NoteUpgrades);
        var forwarder = server.Services.GetRequiredService<IHttpForwarder>();
        server.Run(context =>
        {
            if (_shedBefore != 0 && context.Features.Get<LoopConnection>()?.OpenedAt <= _shedBefore) context.Connection.RequestClose();
            if (HttpProtocol.IsHttp2(context.Request.Protocol)) return ServeStreamAsync(context);
            RequestLineReader.ExpectNext(context);
            return ServeAsync(context);
        });
        return server;

        Task ServeAsync(HttpContext context) =>
            _routes.ServeAsync(context, TableFor(context.Features), forwarder, _ports.Https == 0 ? null : _ports.Https);

        // Each stream of a connection holds as much memory as a socket.
        async Task ServeStreamAsync(HttpContext context)
        {
            bool isServed = await _sockets.TryRunAsync(1, () => ServeAsync(context));
            if (!isServed) context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }
    }

    /// <summary>Returns the routes for the address that the caller has dialled.</summary>
    private IngressTable TableFor(IFeatureCollection connection)
    {
        IngressTable table = Volatile.Read(ref _table);
        return table.Private.IsEmpty ? table : table.At(connection.GetRequiredFeature<LoopConnection>().Dialled);
    }

    private SslServerAuthenticationOptions TlsFor(TlsHandshakeCallbackContext hello) => new()
    {
        ServerCertificateContext = _certificates(new(hello.ClientHelloInfo.ServerName ?? "", TableFor(hello.Connection.Features).Entrance)),
        ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
    };
}
