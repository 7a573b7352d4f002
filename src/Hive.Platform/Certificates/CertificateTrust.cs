using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// The only rule for trusting certificates, used by servers, clients, peer connections and drones.
/// A certificate must be signed by the cluster's authority, valid now, made for the purpose, and
/// have the identity that the purpose requires. Host names are not compared, because each queen may
/// answer for any other, and a drone is identified by its node's name.
/// </summary>
/// <remarks>
/// As in RFC 5280 §6.1, the authority is a name and a key, and its own dates do not count. So a
/// process or a machine that has missed a renewal of the authority still trusts its cluster.
/// </remarks>
public sealed class CertificateTrust(X509Certificate2Collection authorities, TimeProvider? time = null)
{
    private readonly TimeProvider _time = time ?? TimeProvider.System;

    /// <summary>Trusts certificates from one authority.</summary>
    public CertificateTrust(X509Certificate2 authority, TimeProvider? time = null) : this([authority], time)
    {
    }

    /// <summary>Checks a certificate for a purpose.</summary>
    /// <returns>Null if it is trusted, otherwise the reason why not.</returns>
    public string? Problem(X509Certificate2? shown, CertificatePurpose purpose) => ProblemAt(_time.GetUtcNow(), shown, purpose);

    /// <summary>As <see cref="Problem"/>, for another time than now.</summary>
    public string? ProblemAt(DateTimeOffset when, X509Certificate2? shown, CertificatePurpose purpose)
    {
        if (shown is null) return "the other side sent no certificate";
#pragma warning disable RS0030 // The one check of the cluster's own certificates.
        using var chain = new X509Chain { ChainPolicy = PolicyFor(purpose) };
#pragma warning restore RS0030
        chain.ChainPolicy.VerificationTime = when.UtcDateTime;
        chain.Build(shown);
        return Judge(shown, chain, purpose);
    }

    /// <summary>Makes a TLS client accept only servers that are trusted for the purpose.</summary>
    /// <param name="refused">Receives the reason if a server is refused. The exception of the
    /// handshake does not contain it.</param>
    public void Require(SslClientAuthenticationOptions options, CertificatePurpose purpose, Action<string> refused)
    {
        options.CertificateChainPolicy = PolicyFor(purpose);
        options.RemoteCertificateValidationCallback = Validation(purpose, refused);
    }

    /// <summary>Makes a TLS server accept only clients that are trusted for the purpose.</summary>
    /// <param name="refused">Receives the reason if a client is refused.</param>
    public void Require(SslServerAuthenticationOptions options, CertificatePurpose purpose, Action<string> refused)
    {
        options.ClientCertificateRequired = true;
        options.CertificateChainPolicy = PolicyFor(purpose);
        options.RemoteCertificateValidationCallback = Validation(purpose, refused);
    }

    /// <summary>Makes a TLS server accept clients without a certificate too. A certificate that is shown must be trusted.</summary>
    public void Offer(SslServerAuthenticationOptions options, CertificatePurpose purpose)
    {
        Require(options, purpose, static _ => { });
        RemoteCertificateValidationCallback required = options.RemoteCertificateValidationCallback!;
        options.RemoteCertificateValidationCallback = (from, shown, chain, errors) => shown is null || required(from, shown, chain, errors);
    }

    /// <summary>
    /// Makes a TLS server request a certificate from clients, and accept all clients. The caller must check
    /// the certificate later, and can then answer with an error message instead of a broken handshake.
    /// </summary>
    public static void Request(SslServerAuthenticationOptions options)
    {
        options.ClientCertificateRequired = true;
        options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        // Without a policy, each handshake searches all authorities of the machine for the issuer, which takes 5 ms.
        options.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
    }

    /// <summary>
    /// The handshake has already built the certificate chain with <see cref="PolicyFor"/>. This
    /// only checks it.
    /// </summary>
    private static RemoteCertificateValidationCallback Validation(
        CertificatePurpose purpose, Action<string> refused) => (_, shown, chain, _) =>
    {
        string? problem = shown is X509Certificate2 certificate && chain is not null
            ? Judge(certificate, chain, purpose)
            : "the other side sent no certificate";
        if (problem is not null) refused(problem);
        return problem is null;
    };

    private X509ChainPolicy PolicyFor(CertificatePurpose purpose)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationTime = _time.GetUtcNow().UtcDateTime,
            VerificationTimeIgnored = false,
        };
        policy.CustomTrustStore.AddRange(authorities);
        policy.ApplicationPolicy.Add(new Oid(purpose.Usage));
        return policy;
    }

    private static string? Judge(X509Certificate2 shown, X509Chain chain, CertificatePurpose purpose)
    {
        foreach (X509ChainStatus status in chain.ChainStatus)
        {
            if (status.Status == X509ChainStatusFlags.NoError) continue;
            if (status.Status == X509ChainStatusFlags.NotTimeValid && IsOnlyAuthorityOutOfDate(chain)) continue;
            return Words(shown, status);
        }
        CertificateNames names = CertificateNames.Of(shown);
        bool expected = (purpose.Organization.Length == 0 || names.IsIn(purpose.Organization))
            && (purpose.CommonName.Length == 0 || names.CommonName == purpose.CommonName);
        return expected ? null : $"the certificate of {shown.Subject} does not belong to {purpose.Role}";
    }

    private static bool IsOnlyAuthorityOutOfDate(X509Chain chain)
    {
        X509ChainElement[] signed = [.. chain.ChainElements.SkipLast(1)];
        IEnumerable<X509ChainStatus> faults = signed.SelectMany(element => element.ChainElementStatus);
        return signed.Length > 0 && faults.All(fault => fault.Status != X509ChainStatusFlags.NotTimeValid);
    }

    private static string Words(X509Certificate2 shown, X509ChainStatus status) => status.Status switch
    {
        X509ChainStatusFlags.NotTimeValid =>
            $"the certificate of {shown.Subject} is valid only from {shown.NotBefore.ToUniversalTime():u} to {shown.NotAfter.ToUniversalTime():u}",
        X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot or X509ChainStatusFlags.NotSignatureValid =>
            $"the certificate of {shown.Subject} is not signed by this cluster's authority",
        X509ChainStatusFlags.NotValidForUsage => $"the certificate of {shown.Subject} cannot be used for this purpose",
        _ => $"the certificate of {shown.Subject} is not valid: {status.StatusInformation}",
    };
}
