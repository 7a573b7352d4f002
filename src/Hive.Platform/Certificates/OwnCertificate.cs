using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// The certificate that this process presents. It can be replaced at run time; new connections then
/// use the new one.
/// </summary>
public sealed class OwnCertificate(X509Certificate2 first)
{
    private volatile SslStreamCertificateContext _context = ContextOf(first);

    public X509Certificate2 Current => _context.TargetCertificate;

    /// <summary>
    /// The certificate, prepared for handshakes. Created once per certificate, because this builds
    /// a chain and reads the machine's certificate store.
    /// </summary>
    public SslStreamCertificateContext Context => _context;

    public void Replace(X509Certificate2 next) => _context = ContextOf(next);

    [return: NotNullIfNotNull(nameof(certificate))]
    public static implicit operator OwnCertificate?(X509Certificate2? certificate) => certificate is null ? null : new(certificate);

    /// <summary>For programs written when a client's credentials held a plain certificate.</summary>
    [Obsolete("Use Current. The certificate may be renewed.")]
    [return: NotNullIfNotNull(nameof(own))]
    public static implicit operator X509Certificate2?(OwnCertificate? own) => own?.Current;

    private static SslStreamCertificateContext ContextOf(X509Certificate2 certificate) =>
        SslStreamCertificateContext.Create(certificate, null, offline: true);
}
