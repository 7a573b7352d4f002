using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// The purpose of a certificate. It determines the extended key usage (RFC 5280 §4.2.1.12).
/// </summary>
[Flags]
public enum CertificateUse { Client = 1, Server = 2 }

/// <summary>The subject of a certificate.</summary>
/// <param name="CommonName">The user or node, for example <c>system:node:drone-1</c>.</param>
/// <param name="Organization">The group, for example <c>system:nodes</c>. Empty for none.</param>
/// <param name="Hosts">DNS names and IP addresses of a server.</param>
public sealed record CertificateSubject(string CommonName, string Organization, IReadOnlyList<string> Hosts)
{
    /// <summary>Those of <see cref="Hosts"/> that the certificate does not name.</summary>
    public IReadOnlyList<string> HostsMissingIn(X509Certificate2 certificate)
    {
        X509SubjectAlternativeNameExtension? names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        bool IsNamed(string host) => names is not null && (IPAddress.TryParse(host, out IPAddress? address)
            ? names.EnumerateIPAddresses().Any(named => named.GetAddressBytes().AsSpan().SequenceEqual(address.GetAddressBytes()))
            : names.EnumerateDnsNames().Contains(new System.Globalization.IdnMapping().GetAscii(host), StringComparer.OrdinalIgnoreCase));
        return [.. Hosts.Where(host => !IsNamed(host))];
    }

    internal X500DistinguishedName ToDistinguishedName()
    {
        var builder = new X500DistinguishedNameBuilder();
        if (Organization.Length > 0) builder.AddOrganizationName(Organization);
        builder.AddCommonName(CommonName);
        return builder.Build();
    }
}

/// <summary>
/// The cluster's own certificate authority, created together with the cluster. It uses ECDSA P-256,
/// which is fast on small machines. A user's own authority may have another curve, or RSA. Callers
/// supply the time.
/// </summary>
public sealed class CertificateAuthority : IDisposable
{
    /// <summary>Validity of the authority's own certificate, from its creation or its last renewal.</summary>
    public static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(3650);

    private readonly X509Certificate2 _certificate;

    private CertificateAuthority(X509Certificate2 certificate) => _certificate = certificate;

    /// <summary>Maximum validity of the certificates that it issues.</summary>
    public TimeSpan LeafLife { get; init; } = CertificateLife.Usual;

    /// <summary>The authority's certificate without its key, for everybody who must trust it.</summary>
    public string CertificatePem => _certificate.ExportCertificatePem();

    /// <summary>The authority's private key, PKCS #8. Write it only to a file with mode 0600.</summary>
    public string PrivateKeyPem
    {
        get
        {
            using AsymmetricAlgorithm key = OpenKey();
            return key.ExportPkcs8PrivateKeyPem();
        }
    }

    /// <summary>Makes a new authority named after the cluster.</summary>
    public static CertificateAuthority Create(string clusterName, DateTimeOffset now)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var subject = new CertificateSubject(clusterName + AuthorityRenewal.NameSuffix, AuthorityRenewal.Organization, []);
        var request = new CertificateRequest(subject.ToDistinguishedName(), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return new CertificateAuthority(request.CreateSelfSigned(now - CertificateLife.ClockSkew, now + AuthorityLifetime));
    }

    /// <summary>Loads an authority from two PEM texts.</summary>
    /// <exception cref="CryptographicException">The texts are not a certificate and a key, or do
    /// not belong together.</exception>
    public static CertificateAuthority Load(string certificatePem, string privateKeyPem, TimeSpan? leafLife = null) =>
        new(X509Certificate2.CreateFromPem(certificatePem, privateKeyPem)) { LeafLife = leafLife ?? CertificateLife.Usual };

    /// <summary>Why a certificate that a user has brought cannot be the authority of a new cluster. Null if it can.</summary>
    public static string? Unfit(X509Certificate2 certificate, DateTimeOffset now)
    {
        const string Rsa = "1.2.840.113549.1.1.1", Elliptic = "1.2.840.10045.2.1";
        if (certificate.GetKeyAlgorithm() is not (Rsa or Elliptic)) return "its key is neither an RSA nor an ECDSA key";
        if (!certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority)
            || certificate.Extensions.OfType<X509KeyUsageExtension>().Any(use => !use.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign)))
        {
            return "it may not sign certificates (it needs CA:TRUE and keyCertSign)";
        }
        if (!IsRoot(certificate)) return "another authority has signed it, and Hive needs one that has signed itself";
        return certificate.NotAfter < now ? $"it ended at {certificate.NotAfter.ToUniversalTime():u}" : null;
    }

    /// <summary>True if the certificate names itself as its issuer.</summary>
    public static bool IsRoot(X509Certificate2 certificate) =>
        certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData);

    /// <summary>Makes a key and a certificate for it.</summary>
    public IssuedCertificate Issue(CertificateSubject subject, CertificateUse use, DateTimeOffset now)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject.ToDistinguishedName(), key, HashAlgorithmName.SHA256);
        using X509Certificate2 certificate = Sign(request, subject.Hosts, use, now);
        return new IssuedCertificate(certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>
    /// Signs the public key of a signing request (PKCS #10) for a subject that the caller chose.
    /// Ignores the subject and extensions in the request, so a client cannot obtain a certificate for
    /// another name.
    /// </summary>
    /// <param name="serial">Null: a random one.</param>
    /// <exception cref="CryptographicException">The text is not a signing request, or its signature
    /// is wrong.</exception>
    public string Sign(string signingRequestPem, CertificateSubject subject, CertificateUse use, DateTimeOffset now, byte[]? serial = null)
    {
        var asked = CertificateRequest.LoadSigningRequestPem(signingRequestPem, HashAlgorithmName.SHA256);
        var request = new CertificateRequest(subject.ToDistinguishedName(), asked.PublicKey, HashAlgorithmName.SHA256);
        using X509Certificate2 certificate = Sign(request, subject.Hosts, use, now, serial: serial);
        return certificate.ExportCertificatePem();
    }

    /// <summary>
    /// Signs a client's request for the user and groups that it names. The caller must have
    /// approved them. Everything else in the request is ignored.
    /// </summary>
    /// <param name="life">Requested validity. Limited to that of other certificates.</param>
    /// <exception cref="CryptographicException">See
    /// <see cref="Sign(string, CertificateSubject, CertificateUse, DateTimeOffset, byte[])"/>.</exception>
    public string SignClient(string signingRequestPem, TimeSpan? life, DateTimeOffset now)
    {
        var asked = CertificateRequest.LoadSigningRequestPem(signingRequestPem, HashAlgorithmName.SHA256);
        CertificateNames names = CertificateNames.Of(asked.SubjectName);
        var subject = new X500DistinguishedNameBuilder();
        foreach (string organization in names.Organizations) subject.AddOrganizationName(organization);
        subject.AddCommonName(names.CommonName);
        using X509Certificate2 certificate = Sign(new CertificateRequest(subject.Build(), asked.PublicKey, HashAlgorithmName.SHA256), [],
            CertificateUse.Client, now, life);
        return certificate.ExportCertificatePem();
    }

    /// <summary>
    /// Returns a certificate of the authority that is valid from now on for a lifetime, as PEM. It also
    /// covers the time of the present one, so that a renewal by a wrong clock does no harm.
    /// </summary>
    public string Renew(DateTimeOffset now)
    {
        var request = new CertificateRequest(_certificate.SubjectName, _certificate.PublicKey, HashAlgorithmName.SHA256);

        // The identifier of the issuer can name the former serial number, and a root needs none.
        IEnumerable<X509Extension> kept = _certificate.Extensions.Where(one => one is not X509AuthorityKeyIdentifierExtension);
        kept = kept.Where(one => one.Oid?.Value != ClusterIdentity.CommentId).Append(ClusterIdentity.CommentFor(_certificate));
        foreach (X509Extension extension in kept) request.CertificateExtensions.Add(extension);

        byte[] serial = RandomNumberGenerator.GetBytes(16);
        DateTimeOffset start = IsYoungerThan(now) ? now - CertificateLife.ClockSkew : _certificate.NotBefore;
        DateTimeOffset end = now + AuthorityLifetime > _certificate.NotAfter ? now + AuthorityLifetime : _certificate.NotAfter;
        using X509Certificate2 renewed = Create(request, start, end, serial);
        return renewed.ExportCertificatePem();
    }

    /// <summary>True if the time is before the authority was made. Then the clock is wrong, and not a certificate.</summary>
    public bool IsYoungerThan(DateTimeOffset now) => CertificateLife.IsEarly(_certificate, now);

    public void Dispose() => _certificate.Dispose();

    private X509Certificate2 Sign(
        CertificateRequest request, IReadOnlyList<string> hosts, CertificateUse use, DateTimeOffset now, TimeSpan? life = null,
        byte[]? serial = null)
    {
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        var purposes = new OidCollection();
        if (use.HasFlag(CertificateUse.Server)) purposes.Add(new Oid("1.3.6.1.5.5.7.3.1"));
        if (use.HasFlag(CertificateUse.Client)) purposes.Add(new Oid("1.3.6.1.5.5.7.3.2"));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(purposes, false));
        if (_certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any())
        {
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(_certificate, true, false));
        }
        if (hosts.Count > 0) request.CertificateExtensions.Add(AlternativeNames(hosts));
        DateTimeOffset end = life is { } wanted && wanted < LeafLife ? now + wanted : CertificateLife.EndOf(now, LeafLife);
        return Create(request, now - CertificateLife.ClockSkew, end, serial ?? RandomNumberGenerator.GetBytes(16));
    }

    private X509Certificate2 Create(CertificateRequest request, DateTimeOffset start, DateTimeOffset end, byte[] serial)
    {
        using AsymmetricAlgorithm key = OpenKey();
        // Uses a signature generator, because the request may have another kind of key than the authority. For example, openssl
        // makes RSA keys.
        X509SignatureGenerator signer = key is RSA rsa
            ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : X509SignatureGenerator.CreateForECDsa((ECDsa)key);
        return request.Create(_certificate.SubjectName, signer, start, end, serial);
    }

    private AsymmetricAlgorithm OpenKey() => (AsymmetricAlgorithm?)_certificate.GetECDsaPrivateKey() ?? _certificate.GetRSAPrivateKey()
        ?? throw new InvalidOperationException("the authority has no private key");

    private static X509Extension AlternativeNames(IReadOnlyList<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts)
        {
            if (IPAddress.TryParse(host, out IPAddress? address)) names.AddIpAddress(address);
            else names.AddDnsName(host);
        }
        return names.Build();
    }
}

/// <summary>A certificate and its private key, both as PEM.</summary>
public sealed record IssuedCertificate(string CertificatePem, string PrivateKeyPem)
{
    /// <summary>Converts it to a certificate object for TLS.</summary>
    public X509Certificate2 ToCertificate() => X509Certificate2.CreateFromPem(CertificatePem, PrivateKeyPem);
}
