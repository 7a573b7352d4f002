using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// TLS with certificates that Hive has not issued, by etcd's rules. Unlike with
/// <see cref="CertificateTrust"/>, host names are compared, and organizations mean nothing.
/// </summary>
/// <param name="Own">The certificate of this side.</param>
public sealed record ForeignTls(CertificateFiles Own) : IPeerTls
{
    /// <summary>Another certificate for calls. Null: <see cref="Own"/>.</summary>
    public CertificateFiles? Calling { get; init; }

    /// <summary>Null: the authorities that the machine trusts.</summary>
    public X509Certificate2Collection? Authorities { get; init; }

    /// <summary>If false, a server asks for no certificate.</summary>
    public bool RequiresCertificate { get; init; }

    /// <summary>True if calls are encrypted, but the server is not checked.</summary>
    public bool TrustsAnyServer { get; init; }

    /// <summary>If not empty, the other side needs one of these common names.</summary>
    public IReadOnlyList<string> AllowedNames { get; init; } = [];

    /// <summary>If not empty, the other side's certificate must be valid for one of these hosts.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <summary>True if a peer whose certificate names hosts must call from one of them.</summary>
    public bool ChecksCaller { get; init; }

    public SslProtocols Versions { get; init; }

    /// <summary>Null: the machine's default.</summary>
    public CipherSuitesPolicy? Ciphers { get; init; }

    /// <summary>The options of a server for one handshake.</summary>
    public SslServerAuthenticationOptions ForServer() => ForServer(caller: null, static _ => { });

    public async Task<SslStream> CallAsync(Stream connection, string host, CancellationToken cancellation)
    {
        string? problem = null;
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificateContext = (Calling ?? Own).Current,
            EnabledSslProtocols = Versions,
            CipherSuitesPolicy = Ciphers,
            CertificateChainPolicy = ForeignTrust.IdlePolicy(),
            RemoteCertificateValidationCallback = (_, shown, chain, _) =>
                TrustsAnyServer || (problem = Problem(ForeignTrust.Sent(shown, chain), host, caller: null)) is null,
        };
        var secure = new SslStream(connection);
        try
        {
            await secure.AuthenticateAsClientAsync(options, cancellation);
            return secure;
        }
        catch (Exception failure)
        {
            await secure.DisposeAsync();
            if (problem is not null) throw new AuthenticationException(problem, failure);
            throw;
        }
    }

    public SslStream Accept(Stream connection, IPAddress caller)
    {
        string? problem = null;
        var secure = new SslStream(connection);
        try
        {
            secure.AuthenticateAsServer(ForServer(ChecksCaller ? caller : null, why => problem = why));
            return secure;
        }
        catch (Exception failure)
        {
            secure.Dispose();
            if (problem is not null) throw new AuthenticationException(problem, failure);
            throw;
        }
    }

    private SslServerAuthenticationOptions ForServer(IPAddress? caller, Action<string?> judged) => new()
    {
        ServerCertificateContext = Own.Current,
        EnabledSslProtocols = Versions,
        CipherSuitesPolicy = Ciphers,
        ClientCertificateRequired = RequiresCertificate,
        CertificateChainPolicy = ForeignTrust.IdlePolicy(),
        RemoteCertificateValidationCallback = (_, shown, chain, _) =>
        {
            string? problem = RequiresCertificate ? Problem(ForeignTrust.Sent(shown, chain), called: null, caller) : null;
            judged(problem);
            return problem is null;
        },
    };

    private string? Problem(X509Certificate2[] sent, string? called, IPAddress? caller)
    {
        ForeignTrust trust = Authorities is null ? ForeignTrust.Machine : new ForeignTrust([.. Authorities]);
        if (trust.Judge(sent, called, DateTimeOffset.UtcNow) is { } distrust) return distrust;
        X509Certificate2 shown = sent[0];
        string of = ChainSearch.Describe(shown);
        if (AllowedNames.Count > 0 && !AllowedNames.Contains(CertificateNames.Of(shown).CommonName)) return $"{of} has no allowed name";
        if (AllowedHosts.Count > 0 && !AllowedHosts.Any(host => shown.MatchesHostname(host, allowCommonName: false)))
        {
            return $"{of} names no allowed host";
        }
        return caller is null || Names(shown, caller) ? null : $"{of} does not name {caller}, from where it called";
    }

    /// <summary>True if the certificate names no host at all, or one that has this address.</summary>
    private static bool Names(X509Certificate2 shown, IPAddress caller)
    {
        if (shown.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault() is not { } named) return true;
        if (caller.IsIPv4MappedToIPv6) caller = caller.MapToIPv4();
        (IPAddress[] addresses, string[] hosts) = ([.. named.EnumerateIPAddresses()], [.. named.EnumerateDnsNames()]);
        return addresses.Length + hosts.Length == 0 || addresses.Contains(caller) || hosts.Any(host =>
        {
            try
            {
                return host.StartsWith("*.", StringComparison.Ordinal)
                    ? Dns.GetHostEntry(caller).HostName.EndsWith(host[1..], StringComparison.OrdinalIgnoreCase)
                    : Dns.GetHostAddresses(host).Contains(caller);
            }
            catch (Exception unknown) when (unknown is SocketException or ArgumentException)
            {
                return false;
            }
        });
    }
}
