using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>Validity of issued certificates, and the time of their renewal.</summary>
public static class CertificateLife
{
    /// <summary>Default validity, if the cluster file has none.</summary>
    public static readonly TimeSpan Usual = TimeSpan.FromDays(365);

    /// <summary>
    /// Certificates are valid from this long before they were issued, because the clocks of
    /// machines differ.
    /// </summary>
    internal static readonly TimeSpan ClockSkew = TimeSpan.FromHours(1);

    /// <summary>
    /// The end of a certificate that is issued now. Validity varies by up to a tenth, so that
    /// certificates issued together do not expire on the same day.
    /// </summary>
    internal static DateTimeOffset EndOf(DateTimeOffset issued, TimeSpan life) =>
        issued + life - life / 10 * (RandomNumberGenerator.GetInt32(1_000) / 1_000.0);

    /// <summary>The time at which the certificate was issued, in whole seconds.</summary>
    public static DateTimeOffset IssuedAt(X509Certificate2 certificate) => certificate.NotBefore + ClockSkew;

    public static TimeSpan Of(X509Certificate2 certificate) => certificate.NotAfter - IssuedAt(certificate);

    /// <summary>True if the certificate is not valid yet. The clock was ahead when it was issued, or is behind now.</summary>
    public static bool IsEarly(X509Certificate2 certificate, DateTimeOffset now) => now < certificate.NotBefore;

    /// <summary>
    /// True once two thirds of the validity have passed. The certificate should then be renewed.
    /// The last third is a reserve for failures.
    /// </summary>
    public static bool IsDue(X509Certificate2 certificate, DateTimeOffset now) => now >= IssuedAt(certificate) + Of(certificate) * 2 / 3;
}
