namespace Hive.Objects;

/// <summary>
/// Marks the Secrets that Hive has filled. The mark is bound to place and content, so it fits neither a copy nor replaced content.
/// A writer of the Secret can compute it, and so hand that Secret over. It proves no right to a host.
/// </summary>
public static class AcmeMark
{
    public const string DigestAnnotation = "hive.io/acme-digest", DirectoryAnnotation = "hive.io/acme-directory";

    public static bool Fits(Secret secret) =>
        secret.Metadata.Annotations.Get(DigestAnnotation) is { } mark && mark == DigestOf(secret) && !AcmeSecrets.IsLeftToOthers(secret);

    /// <summary>Puts a certificate into a Secret. Its other keys and annotations stay.</summary>
    /// <param name="directory">A digest, because the address of some authorities holds a token.</param>
    public static Secret Fill(Secret secret, string chain, string key, string directory)
    {
        secret = secret with
        {
            Data = secret.Data.With(IngressCertificate.CertificateKey, Bytes.FromText(chain))
                .With(IngressCertificate.PrivateKey, Bytes.FromText(key)),
        };
        StringMap marks = secret.Metadata.Annotations.With(DigestAnnotation, DigestOf(secret)).With(DirectoryAnnotation, directory);
        return secret with { Metadata = secret.Metadata with { Annotations = marks } };
    }

    private static string DigestOf(Secret secret) => AcmeSecrets.Digest(secret.Namespace, secret.Name,
        IngressCertificate.TextOf(secret, IngressCertificate.CertificateKey),
        IngressCertificate.TextOf(secret, IngressCertificate.PrivateKey));
}
