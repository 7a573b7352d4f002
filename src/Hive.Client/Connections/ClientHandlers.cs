using System.Net;
using System.Net.Security;
using Hive.Platform.Certificates;

namespace Hive.Client.Connections;

/// <summary>
/// The only place that sets up TLS for clients. A client accepts only queens of its own cluster,
/// and presents its own certificate.
/// </summary>
public static class ClientHandlers
{
    /// <summary>Time-out for connecting to a queen. After it, the next queen is tried.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Creates a handler that uses these credentials for all connections.</summary>
    public static QueenHandler Create(ClientCredentials credentials)
    {
        CertificateTrust? trust = credentials.Authority is { } authority ? new([.. credentials.Bundle.Union([authority])]) : null;
        HttpMessageHandler Connections() =>
            new UnsentRequestHandler(new JointFailureHandler(CreateSockets(credentials.Certificate, trust)));
        return new QueenHandler(credentials.Certificate is { } own ? new RenewedCertificateHandler(own, Connections) : Connections(),
            () => CreateSockets(credentials.Certificate, trust));
    }

    /// <summary>
    /// Connections have no maximum age. Watches would stay on the old ones, so that a drone had several, and
    /// the framework sends no pings on connections that are too old.
    /// </summary>
    internal static SocketsHttpHandler CreateSockets(OwnCertificate? own, CertificateTrust? trust) => new()
    {
        ConnectCallback = Connector(own, trust),
        ConnectTimeout = ConnectTimeout,
        PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
        KeepAlivePingDelay = TimeSpan.FromSeconds(5),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
        EnableMultipleHttp2Connections = true,
        UseProxy = false,
        AllowAutoRedirect = false,
    };

    private static Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> Connector(
        OwnCertificate? own, CertificateTrust? trust)
    {
        var handshakes = new Handshakes();
        return (context, cancellation) =>
        {
            DnsEndPoint queen = context.DnsEndPoint;
            ValueTask<Stream> DialAsync() => Hive.Dialing.ConnectAsync(Reachable(queen), cancellation);
            if (context.InitialRequestMessage.RequestUri?.Scheme != Uri.UriSchemeHttps) return DialAsync();

            List<SslApplicationProtocol> protocols = ProtocolsOf(context.InitialRequestMessage);
            Task<SslStream> SecureAsync(Stream connection) => SecureStreams.CallAsync(
                connection, queen.Host, own, trust, CertificatePurpose.QueenAsServer, CancellationToken.None, protocols);
            return handshakes.ConnectAsync($"{queen} {string.Join(' ', protocols)}", DialAsync, SecureAsync, cancellation);
        };
    }

    /// <summary>A queen that listens on all addresses is called on loopback, as kubectl does. The framework would refuse.</summary>
    private static EndPoint Reachable(DnsEndPoint queen) => queen.Host switch
    {
        "0.0.0.0" => new IPEndPoint(IPAddress.Loopback, queen.Port),
        "::" or "[::]" => new IPEndPoint(IPAddress.IPv6Loopback, queen.Port),
        _ => queen,
    };

    /// <summary>The protocols that the handler itself would offer for the request.</summary>
    private static List<SslApplicationProtocol> ProtocolsOf(HttpRequestMessage request)
    {
        bool http2 = request.Version.Major >= 2;
        if (http2 && request.VersionPolicy != HttpVersionPolicy.RequestVersionOrLower) return [SslApplicationProtocol.Http2];
        return http2 || request.VersionPolicy == HttpVersionPolicy.RequestVersionOrHigher
            ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11]
            : [SslApplicationProtocol.Http11];
    }
}
