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
    public static QueenHandler Create(ClientCredentials credentials) => CreateWith(credentials, ConnectTimeout);

    internal static QueenHandler CreateWith(ClientCredentials credentials, TimeSpan connectTimeout)
    {
        CertificateTrust? trust = credentials.Authority is { } authority ? new([.. credentials.Bundle.Union([authority])]) : null;
        HttpMessageHandler Connections() => new JointFailureHandler(CreateSockets(credentials.Certificate, trust, connectTimeout));
        return new QueenHandler(credentials.Certificate is { } own ? new RenewedCertificateHandler(own, Connections) : Connections(),
            () => CreateSockets(credentials.Certificate, trust, connectTimeout));
    }

    /// <summary>
    /// Connections have no maximum age. Watches would stay on the old ones, so that a drone had several, and
    /// the framework sends no pings on connections that are too old.
    /// </summary>
    internal static SocketsHttpHandler CreateSockets(OwnCertificate? own, CertificateTrust? trust, TimeSpan? connectTimeout = null) => new()
    {
        ConnectCallback = async (context, cancellation) =>
        {
            Stream connection = await Hive.Dialing.ConnectAsync(Reachable(context.DnsEndPoint), cancellation);
            HttpRequestMessage request = context.InitialRequestMessage;
            return request.RequestUri?.Scheme != Uri.UriSchemeHttps
                ? connection
                : await SecureStreams.CallAsync(connection, context.DnsEndPoint.Host, own, trust,
                    CertificatePurpose.QueenAsServer, cancellation, ProtocolsOf(request));
        },
        ConnectTimeout = connectTimeout ?? ConnectTimeout,
        PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
        KeepAlivePingDelay = TimeSpan.FromSeconds(5),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
        EnableMultipleHttp2Connections = true,
        UseProxy = false,
        AllowAutoRedirect = false,
    };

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
