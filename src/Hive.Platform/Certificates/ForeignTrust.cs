using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// Checks certificates that Hive has not issued. The rules are those of Go's <c>crypto/x509</c>,
/// because registries, webhooks and operators are tested against that. Unlike with OpenSSL, each given
/// certificate is an anchor, and a certificate may have the subject of its authority.
/// </summary>
/// <param name="anchors">The trusted certificates.</param>
/// <param name="includesMachine">True if the machine's authorities are trusted too.</param>
public sealed class ForeignTrust(IReadOnlyList<X509Certificate2> anchors, bool includesMachine = false)
{
    private const string ServerUsage = "1.3.6.1.5.5.7.3.1", ClientUsage = "1.3.6.1.5.5.7.3.2";

    public static ForeignTrust Machine { get; } = new([], includesMachine: true);

    public IReadOnlyList<X509Certificate2> Anchors => anchors;

    /// <inheritdoc cref="OfBundle(ReadOnlySpan{char})"/>
    public static ForeignTrust OfBundle(ReadOnlySpan<byte> pem) => pem.IsEmpty ? Machine : Parse(UserText.Decode(pem).Text);

    /// <summary>Trusts the certificates of a bundle in PEM. An empty bundle means the machine's authorities.</summary>
    public static ForeignTrust OfBundle(ReadOnlySpan<char> pem) => pem.IsEmpty ? Machine : Parse(pem);

    private static ForeignTrust Parse(ReadOnlySpan<char> pem)
    {
        var found = new X509Certificate2Collection();
        for (; PemEncoding.TryFind(pem, out PemFields block); pem = pem[block.Location.End..])
        {
            try
            {
                found.ImportFromPem(pem[block.Location]);
            }
            catch (CryptographicException)
            {
                // As in Go, the other certificates of the bundle still count. The check reports a bundle without any.
            }
        }
        return new ForeignTrust([.. found]);
    }

    /// <summary>The options of a client. The handshake throws an <see cref="AuthenticationException"/> with the reason.</summary>
    /// <param name="trust">Null accepts every server.</param>
    public static SslClientAuthenticationOptions ForClient(ForeignTrust? trust) => new()
    {
        CertificateChainPolicy = IdlePolicy(),
        RemoteCertificateValidationCallback = (stream, shown, chain, _) =>
            trust?.Judge(Sent(shown, chain), ((SslStream)stream).TargetHostName, DateTimeOffset.UtcNow) is { } problem
                ? throw new AuthenticationException(problem)
                : true,
    };

    /// <summary>Says why a certificate is refused. Returns null if it is trusted.</summary>
    /// <param name="sent">The other side's certificate, and then those of its authorities in any order.</param>
    /// <param name="host">The name under which a server was called. Null for the certificate of a client.</param>
    public string? Judge(IReadOnlyList<X509Certificate2> sent, string? host, DateTimeOffset now)
    {
        if (sent.Count == 0) return "the other side sent no certificate";
        if (anchors.Count == 0 && !includesMachine) return "the given authorities contain no certificates in PEM";
        X509Certificate2[] machine = includesMachine ? ReadMachine() : [];
        try
        {
            var search = new ChainSearch([.. anchors, .. machine], sent, host is null ? ClientUsage : ServerUsage, now);
            return search.Run() ?? (host is null ? null : HostProblem(sent[0], host));
        }
        catch (Exception malformed) when (malformed is CryptographicException or AsnContentException)
        {
            return $"a certificate is malformed: {malformed.Message}";
        }
        finally
        {
            foreach (X509Certificate2 authority in machine) authority.Dispose();
        }
    }

    /// <summary>.NET builds a chain in any case. With this policy, it reads and downloads nothing for that.</summary>
    internal static X509ChainPolicy IdlePolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    internal static X509Certificate2[] Sent(X509Certificate? shown, X509Chain? chain) =>
        shown is X509Certificate2 leaf ? [leaf, .. chain?.ChainPolicy.ExtraStore ?? []] : [];

    private static string? HostProblem(X509Certificate2 leaf, string host)
    {
        host = host.Trim('[', ']');
        bool isHost = Uri.CheckHostName(host) != UriHostNameType.Unknown;
        return isHost && leaf.MatchesHostname(host, allowCommonName: false)
            ? null
            : $"{ChainSearch.Describe(leaf)} does not name the host that was called; it needs the subject alternative name {host}";
    }

    private static X509Certificate2[] ReadMachine()
    {
        // .NET sorts the machine's bundle into self-signed certificates and others.
        using var roots = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        using var others = new X509Store(StoreName.CertificateAuthority, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        return [.. roots.Certificates, .. others.Certificates];
    }
}
