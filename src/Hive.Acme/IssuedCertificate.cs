using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Objects;

namespace Hive.Acme;

/// <summary>A certificate with its key, both in PEM.</summary>
/// <param name="Authority">The digest of the directory's address.</param>
/// <param name="HintId">Its name in RFC 9773. Null if it has none.</param>
public sealed record IssuedCertificate(
    string Authority, string Chain, string Key, IReadOnlyList<string> Hosts, DateTimeOffset Start, DateTimeOffset End, string? HintId)
{
    private const int LongestPem = 64 * 1024;

    /// <summary>Null if it was taken from a marked Secret, as after the restore of a namespace into another cluster.</summary>
    public DateTimeOffset? Obtained { get; init; }

    /// <summary>The time of renewal within the authority's window.</summary>
    public DateTimeOffset? Suggested { get; init; }

    internal TimeSpan Life => End - Start;

    /// <summary>A wrong hint can neither let the certificate expire nor cause a loop of renewals.</summary>
    internal DateTimeOffset RenewAt
    {
        get
        {
            DateTimeOffset wanted = Bounds.Min(Suggested ?? (End - (Life / 3)), End - (Life / 12));
            return Obtained is { } got ? Bounds.Max(wanted, got + Bounds.Min(TimeSpan.FromHours(1), (End - got) / 3)) : wanted;
        }
    }

    /// <summary>Returns null unless the chain begins with a certificate for the key.</summary>
    public static IssuedCertificate? Read(string authority, string chain, string key)
    {
        if (chain.Length + key.Length > LongestPem) return null;
        try
        {
            using var leaf = X509Certificate2.CreateFromPem(chain, key);
            string[] hosts = [.. leaf.Extensions.OfType<X509SubjectAlternativeNameExtension>()
                .SelectMany(names => names.EnumerateDnsNames()).Select(name => name.ToLowerInvariant())];
            string? id = leaf.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } issuer
                ? $"{Base64Url.EncodeToString(issuer.Span)}.{Base64Url.EncodeToString(leaf.SerialNumberBytes.Span)}"
                : null;
            return new(authority, chain, key, hosts, leaf.NotBefore.ToUniversalTime(), leaf.NotAfter.ToUniversalTime(), id);
        }
        catch (Exception unusable) when (unusable is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    public bool Covers(string host) => Hosts.Contains(host) || Hosts.Contains(HostHolds.WildcardOver(host));
}

/// <summary>What the Secret of an Ingress holds. A missing one is not foreign and has no certificate.</summary>
public readonly record struct SecretContent(bool IsForeign, IssuedCertificate? Certificate = null)
{
    public static SecretContent Of(Secret secret)
    {
        if (!AcmeMark.Fits(secret)) return new(IsForeign: true);
        string authority = secret.Metadata.Annotations.Get(AcmeMark.DirectoryAnnotation) is { Length: <= 64 } digest ? digest : "";
        var found = IssuedCertificate.Read(authority, IngressCertificate.TextOf(secret, IngressCertificate.CertificateKey),
            IngressCertificate.TextOf(secret, IngressCertificate.PrivateKey));
        return new(found is null, found);
    }
}
