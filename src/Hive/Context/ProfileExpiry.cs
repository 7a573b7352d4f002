using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Client.Connections;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Context;

/// <summary>Names the end of a user's certificate. The queens answer an expired one only with "Unauthorized".</summary>
internal static class ProfileExpiry
{
    private static readonly TimeSpan Notice = TimeSpan.FromDays(14);

    /// <summary>Returns a warning if the profile's certificate has expired or will soon. Otherwise returns null.</summary>
    public static string? FindWarning(ClientProfile profile, string file, DateTimeOffset now)
    {
        using X509Certificate2? certificate = TryRead(profile);
        if (certificate is null) return null;

        TimeSpan left = certificate.NotAfter - now;
        bool endsSoon = left < Notice && left < CertificateLife.Of(certificate) / 6;
        if (!endsSoon) return null;

        string verb = left > TimeSpan.Zero ? "expires" : "expired";
        return $"the certificate in {file} {verb} at {certificate.NotAfter.ToUniversalTime():u}. "
            + "On a queen, `hive kubeconfig` makes a new one, and `hive certs` renews that of the queen's own profile";
    }

    private static X509Certificate2? TryRead(ClientProfile profile)
    {
        try
        {
            return profile.ReadCertificate() is { } pem ? X509Certificate2.CreateFromPem(pem) : null;
        }
        catch (Exception failure) when (failure is CryptographicException or IOException or UnauthorizedAccessException or UserFileException)
        {
            // The connection reads the file again, and reports this failure.
            return null;
        }
    }
}
