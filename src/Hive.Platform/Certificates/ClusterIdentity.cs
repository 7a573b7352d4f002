using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Hive.Platform.Certificates;

/// <summary>
/// The name by which a drone finds its containers, routes and rules: the hash of the CA's first
/// certificate. It must never change, so each renewed certificate repeats it in a comment.
/// </summary>
public static class ClusterIdentity
{
    /// <summary>The extension "Netscape comment", which verifiers ignore and openssl prints.</summary>
    internal const string CommentId = "2.16.840.1.113730.1.13";

    private const string Prefix = "hive cluster ";

    /// <summary>Returns 64 hexadecimal digits in upper case.</summary>
    public static string Of(X509Certificate2 authority)
    {
        string comment = Encoding.ASCII.GetString(authority.Extensions[CommentId]?.RawData ?? []);
        return comment.Split(Prefix) is [_, var first] ? first : authority.GetCertHashString(HashAlgorithmName.SHA256);
    }

    /// <summary>Returns the extension for the next certificate of this CA.</summary>
    internal static X509Extension CommentFor(X509Certificate2 authority)
    {
        var comment = new AsnWriter(AsnEncodingRules.DER);
        comment.WriteCharacterString(UniversalTagNumber.IA5String, Prefix + Of(authority));
        return new X509Extension(CommentId, comment.Encode(), critical: false);
    }
}
