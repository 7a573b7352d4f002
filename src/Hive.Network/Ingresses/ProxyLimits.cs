using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Hive.Network.Ingresses;

/// <summary>Each limit of Kestrel that a visitor can meet. docs/reference/ingress.md lists them.</summary>
internal static class ProxyLimits
{
    /// <summary>Logins by SAML and dashboards have long URLs, and Kerberos has large headers.</summary>
    public const int LineBytes = 64 << 10, HeaderBytes = 128 << 10;

    private const int Headers = 1000, StreamsOfConnection = 128;

    /// <summary>For the TLS handshake, and for the head of a request. nginx and Traefik wait as long.</summary>
    public static readonly TimeSpan HeadTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Traefik waits as long. A load balancer in front should be the one that closes an idle connection.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(180);

    public static void Apply(KestrelServerLimits limits)
    {
        limits.MaxRequestLineSize = LineBytes;
        limits.MaxRequestHeadersTotalSize = HeaderBytes;
        limits.MaxRequestHeaderCount = Headers;
        limits.RequestHeadersTimeout = HeadTimeout;
        limits.KeepAliveTimeout = IdleTimeout;
        limits.Http2.MaxRequestHeaderFieldSize = LineBytes;
        limits.Http2.MaxStreamsPerConnection = StreamsOfConnection;

        // Each route has its own limits for the size of a body and for pauses in it.
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = null;

        // Kestrel's 240 bytes a second stay, but a client may pause for a minute, as in nginx.
        limits.MinResponseDataRate = new MinDataRate(limits.MinResponseDataRate!.BytesPerSecond, HeadTimeout);
    }
}
