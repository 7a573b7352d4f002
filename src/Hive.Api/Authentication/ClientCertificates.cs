using System.Security.Cryptography.X509Certificates;
using Hive.Api.Callers;
using Hive.Api.Limits;
using Hive.Platform.Certificates;

namespace Hive.Api.Authentication;

/// <summary>
/// Verifies client certificates with the cluster's authorities. The common name is the user, and
/// organizations are the groups. The result is cached while the certificate is valid, because
/// verifying the chain is expensive.
/// </summary>
public sealed class ClientCertificates(CertificateTrust trust, ApiLimits limits, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Caller> _verified = new(StringComparer.Ordinal);

    public ExpiredNodeCertificates ExpiredNodes { get; } = new(trust, time);

    /// <summary>
    /// Null if the certificate is not signed by a known authority, is not valid now, or is not for
    /// clients.
    /// </summary>
    public Caller? Authenticate(X509Certificate2 certificate)
    {
        DateTime now = time.GetUtcNow().UtcDateTime;
        bool hasExpired = now > certificate.NotAfter.ToUniversalTime();
        if (hasExpired) ExpiredNodes.Note(certificate);
        if (hasExpired || now < certificate.NotBefore.ToUniversalTime()) return null;
        string print = certificate.GetCertHashString(System.Security.Cryptography.HashAlgorithmName.SHA256);
        lock (_gate)
        {
            if (_verified.TryGetValue(print, out Caller? known)) return known;
        }
        if (trust.Problem(certificate, CertificatePurpose.Client) is not null || Read(certificate, print) is not { } user) return null;
        lock (_gate)
        {
            if (_verified.Count >= limits.VerifiedCertificates) _verified.Clear();
            _verified[print] = user;
        }
        return user;
    }

    private static Caller? Read(X509Certificate2 certificate, string print)
    {
        CertificateNames names = CertificateNames.Of(certificate);
        if (names.CommonName.Length == 0) return null;
        return new Caller(names.CommonName, [.. names.Organizations, Caller.Authenticated], "",
            [("authentication.kubernetes.io/credential-id", "X509SHA256=" + Convert.ToHexStringLower(Convert.FromHexString(print)))]);
    }
}
