using System.Net;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Etcd;

/// <summary>An address on which clients are served.</summary>
/// <param name="Tls">True: TLS, which needs <see cref="EtcdServerOptions.ServerCertificate"/>.
/// False: cleartext HTTP/1.1, and HTTP/2 with prior knowledge.</param>
public sealed record EtcdEndpoint(IPEndPoint Address, bool Tls)
{
    /// <summary>True if it serves metrics and health pages to every client, and no calls.</summary>
    public bool IsOnlyForPages { get; init; }
}

/// <summary>A kind of authentication token.</summary>
public enum AuthTokenKind : byte
{
    /// <summary>
    /// A signed JSON web token. The server stores nothing for it, and it always expires at its
    /// fixed time.
    /// </summary>
    Jwt,
    /// <summary>
    /// Sixteen random letters and a number, as in etcd's default. Stored in the replicated state.
    /// Use extends its life.
    /// </summary>
    Simple,
}

/// <summary>Configuration of the etcd server.</summary>
public sealed record EtcdServerOptions
{
    /// <summary>
    /// At least one address. Port 0 selects a free port; <see cref="EtcdServer.Endpoints"/>
    /// contains it.
    /// </summary>
    public required IReadOnlyList<EtcdEndpoint> Listen { get; init; }

    /// <summary>Required if an endpoint uses TLS. May be renewed while the server runs.</summary>
    public OwnCertificate? ServerCertificate { get; init; }

    /// <summary>
    /// If set, TLS clients must present a certificate that it trusts. While etcd's own
    /// authentication is off, the certificate must also belong to an administrator
    /// (<c>O=system:masters</c>) or a queen (<c>O=hive:queens</c>).
    /// </summary>
    public CertificateTrust? ClientTrust { get; init; }

    /// <summary>
    /// With <see cref="ClientTrust"/>: also accepts clients without a certificate. They are served only
    /// while etcd's own authentication is on, and only with a user's token.
    /// </summary>
    public bool AcceptsPasswords { get; init; }

    /// <summary>
    /// TLS by etcd's rules, instead of <see cref="ServerCertificate"/> and <see cref="ClientTrust"/>. While
    /// authentication is off, each client that it accepts may do everything.
    /// </summary>
    public ForeignTls? Foreign { get; init; }

    /// <summary>With <see cref="Foreign"/>: the common name of a client's certificate is its user.</summary>
    public bool CertificatesNameUsers { get; init; }

    /// <summary>Allows cleartext on addresses other than loopback.</summary>
    public bool AllowCleartextBeyondLoopback { get; init; }

    /// <summary>
    /// The kind of token that <c>Authenticate</c> issues (etcd's <c>--auth-token</c>). Tokens of
    /// both kinds are accepted.
    /// </summary>
    public AuthTokenKind AuthToken { get; init; } = AuthTokenKind.Jwt;

    /// <summary>
    /// Lifetime of a token (etcd's <c>--auth-token-ttl</c>). Use extends that of a simple token.
    /// </summary>
    public TimeSpan AuthTokenLife { get; init; } = TimeSpan.FromSeconds(300);

    /// <summary>The audit log. Null for none. Its owner closes it.</summary>
    public AuditFile? Audit { get; init; }

    public EtcdLimits Limits { get; init; } = new();

    /// <summary>The etcd version that is reported to clients.</summary>
    public string EtcdVersion { get; init; } = HiveVersion.Etcd;

    /// <summary>Metrics of other parts of this process, added to <c>/metrics</c>.</summary>
    public IReadOnlyList<IMetricsSource> MetricsSources { get; init; } = [];

    /// <summary>Runs the background loops. A host passes its own supervisor, which logs and reports their failures.</summary>
    public LoopSupervisor Loops { get; init; } = new(TimeProvider.System);

    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
