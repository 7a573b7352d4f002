using System.Net;
using System.Net.Security;
using Hive.Admission;
using Hive.Api.Fairness;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Queen;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Hive.Api;

/// <summary>
/// The Kubernetes API server of one queen, together with Hive's own HTTP endpoints. One port serves
/// TLS (HTTP/1.1 and HTTP/2) and, for requests without credentials, plain HTTP/1.1. Every queen
/// serves everything.
/// </summary>
public sealed class ApiServer : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly ApiComposition _composition;
    private readonly ConnectionGate _gate;
    private readonly ApiLimits _limits;

    private ApiServer(
        WebApplication application, ApiComposition composition, ConnectionGate gate, ApiLimits limits, IPEndPoint endpoint)
    {
        _application = application;
        _composition = composition;
        _gate = gate;
        _limits = limits;
        Endpoint = endpoint;
    }

    /// <summary>The listening address.</summary>
    public IPEndPoint Endpoint { get; }

    /// <summary>Starts to listen. Throws <see cref="IOException"/> if the address is in use.</summary>
    public static async Task<ApiServer> StartAsync(IQueen queen, ApiServerOptions options, CancellationToken cancellation = default)
    {
        var composition = new ApiComposition(queen, options);
        var gate = new ConnectionGate(options.Limits.Connections);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime, EmbeddedLifetime>();
        builder.Services.AddSingleton(options.Log);
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration();
        builder.WebHost.UseSockets(sockets =>
        {
            sockets.MaxReadBufferSize = options.Limits.StreamWindowBytes;
            Func<EndPoint, System.Net.Sockets.Socket> usual = sockets.CreateBoundListenSocket;
            sockets.CreateBoundListenSocket = at => at.Equals(options.SharedListen) ? Platform.SharedAddress.Bind(at) : usual(at);
        });
        builder.WebHost.ConfigureKestrel(kestrel => Configure(kestrel, options, gate));
        WebApplication application = builder.Build();
        application.Run(composition.Pipeline.HandleAsync);
        await application.StartAsync(cancellation);
        await Task.Run(composition.Start, CancellationToken.None);
        return new ApiServer(application, composition, gate, options.Limits, BoundEndpoint(application, options.Listen));
    }

    /// <summary>
    /// Shows writes of a controller to the webhooks and policies of the cluster. Answers with the
    /// objects as they are to be stored, or with the first error.
    /// </summary>
    public ValueTask<(IReadOnlyList<HiveObject> Objects, IReadOnlyList<Status?> Refusals)> ReviewAsync(
        IReadOnlyList<ControllerWrite> writes, CancellationToken cancellation) =>
        _composition.Reviews.ReviewAsync(writes, cancellation);

    /// <summary>
    /// Ends watches, sessions and background work, and accepts no more connections. All other
    /// requests get their answers, up to <see cref="ApiLimits.StopTimeout"/>. Their clients are asked
    /// to close the connection, and get a moment to do so.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        _gate.Close();
        await _composition.EndStreamsAsync();
        await Task.Delay(_limits.Farewell);
        using var timeout = new CancellationTokenSource(_limits.StopTimeout);
        await _application.StopAsync(timeout.Token);
        await _application.DisposeAsync();
        await _composition.DisposeAsync();
    }

    private static void Configure(KestrelServerOptions kestrel, ApiServerOptions options, ConnectionGate gate)
    {
        kestrel.AddServerHeader = false;
        ApiLimits limits = options.Limits;
        var handshakes = new HandshakeGate(limits.HandshakesPerProcessor * Environment.ProcessorCount, limits.HandshakePause);
        // The code that reads a body limits its size, depending on the caller.
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MaxRequestBufferSize = limits.StreamWindowBytes;
        kestrel.Limits.RequestHeadersTimeout = limits.FirstByteTimeout;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.MaxRequestLineSize = limits.RequestLineBytes;
        kestrel.Limits.MaxRequestHeadersTotalSize = limits.HeaderBytes;
        kestrel.Limits.Http2.MaxStreamsPerConnection = limits.StreamsPerConnection;
        kestrel.Limits.Http2.InitialConnectionWindowSize = limits.ConnectionWindowBytes;
        kestrel.Limits.Http2.InitialStreamWindowSize = limits.StreamWindowBytes;
        kestrel.Limits.Http2.KeepAlivePingDelay = limits.SilenceBeforePing;
        kestrel.Listen(options.Listen, Serve);
        if (options.SharedListen is { } shared) kestrel.Listen(shared, Serve);

        void Serve(ListenOptions listen)
        {
            listen.Protocols = HttpProtocols.Http1AndHttp2;
            // Middleware is built in reverse order. So the path for plain HTTP is known when the TLS detection is built.
            ConnectionDelegate? plain = null;
            listen.Use(next => connection => gate.ServeAsync(connection, next));
            listen.Use(next => connection => GentleClose.ServeAsync(connection, next, limits.LingerTime));
            listen.Use(secure => async connection =>
            {
                bool? isTls = await TlsSniffer.StartsTlsAsync(
                    connection.Transport.Input, limits.FirstByteTimeout, connection.ConnectionClosed);
                if (isTls is not null) await (isTls.Value ? handshakes.ServeAsync(connection, secure) : plain!(connection));
            });
            listen.UseHttps(new TlsHandshakeCallbackOptions
            {
                OnConnection = async starting =>
                {
                    await HandshakeGate.EnterAsync(starting.Connection, starting.CancellationToken);
                    return HandshakeOf(options.Tls);
                },
                HandshakeTimeout = limits.FirstByteTimeout,
            });
            listen.Use(next => connection =>
            {
                HandshakeGate.Finished(connection);
                return next(connection);
            });
            listen.Use(next => connection => GentleClose.ServeInsideTlsAsync(connection, next));
            listen.Use(next => plain = next);
        }
    }

    /// <summary>The client's certificate is checked during authentication.</summary>
    private static SslServerAuthenticationOptions HandshakeOf(TlsIdentity tls)
    {
        var handshake = new SslServerAuthenticationOptions { ServerCertificateContext = tls.Own.Context };
        CertificateTrust.Request(handshake);
        return handshake;
    }

    private static IPEndPoint BoundEndpoint(WebApplication application, IPEndPoint asked)
    {
        string address = application.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();
        return new IPEndPoint(asked.Address, new Uri(address).Port);
    }

    /// <summary>Does not handle signals, because they belong to the host process.</summary>
    private sealed class EmbeddedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
