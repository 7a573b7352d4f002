using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// The rules for renewing the certificate of a cluster's authority. An authority is its key and its
/// name. A renewal keeps both, so all certificates, tokens and backups of the cluster stay valid.
/// </summary>
public static class AuthorityRenewal
{
    internal const string Organization = "hive";
    internal const string NameSuffix = " authority";

    /// <summary>False for an authority that the owner has brought. Hive renews that one only on request.</summary>
    public static bool IsMadeByHive(X509Certificate2 authority)
    {
        CertificateNames names = CertificateNames.Of(authority);
        return names.IsIn(Organization) && names.CommonName.EndsWith(NameSuffix, StringComparison.Ordinal);
    }

    /// <summary>True if Hive has made the authority, and less than a third of a lifetime is left.</summary>
    public static bool IsDue(X509Certificate2 authority, DateTimeOffset now)
    {
        TimeSpan left = authority.NotAfter - now;
        return IsMadeByHive(authority) && left < CertificateAuthority.AuthorityLifetime / 3;
    }

    public static bool AreOfOneAuthority(X509Certificate2 one, X509Certificate2 other)
    {
        bool haveOneName = one.SubjectName.RawData.AsSpan().SequenceEqual(other.SubjectName.RawData);
        return haveOneName && AuthorityHash.Of(one) == AuthorityHash.Of(other);
    }

    /// <summary>Compares the first certificates of two PEM texts. Returns false if a text has none.</summary>
    public static bool AreOfOneAuthority(string onePem, string otherPem)
    {
        using X509Certificate2? one = TryRead(onePem);
        using X509Certificate2? other = TryRead(otherPem);
        return one is not null && other is not null && AreOfOneAuthority(one, other);
    }

    /// <summary>
    /// True if the offered certificate renews the present one: the same key has signed it, and it ends
    /// later. With the same end, the earlier start wins.
    /// </summary>
    public static bool Renews(string offeredPem, string presentPem)
    {
        using X509Certificate2? offered = TryRead(offeredPem);
        using X509Certificate2? present = TryRead(presentPem);
        if (offered is null || present is null) return false;
        bool startsEarlier = offered.NotAfter == present.NotAfter && offered.NotBefore < present.NotBefore;
        if (offered.NotAfter <= present.NotAfter && !startsEarlier) return false;
        return AreOfOneAuthority(offered, present) && CertificateSignature.IsValid(offered, signer: present);
    }

    private static X509Certificate2? TryRead(string pem)
    {
        try
        {
            return X509Certificate2.CreateFromPem(pem);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
