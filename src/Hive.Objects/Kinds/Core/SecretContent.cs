using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Hive.Primitives;

namespace Hive.Objects;

/// <summary>Looks into the values of typed Secrets. No result quotes a value.</summary>
internal static class SecretContent
{
    private const string RsaKey = "1.2.840.113549.1.1.1", EllipticKey = "1.2.840.10045.2.1";

    internal static bool IsJsonObject(Bytes value)
    {
        try
        {
            using var document = DeepJson.Document(value.Memory);
            return document.RootElement.ValueKind is JsonValueKind.Object or JsonValueKind.Null;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Null if a server could use the certificate with the key, otherwise the reason.</summary>
    internal static string? KeyPairProblem(string certificate, string key)
    {
        if (Math.Max(certificate.Length, key.Length) > ObjectLimits.PemBytes) return null;
        if (!PemEncoding.TryFind(certificate, out _)) return "tls: failed to find any PEM data in certificate input";
        if (!PemEncoding.TryFind(key, out _)) return "tls: failed to find any PEM data in key input";
        try
        {
            using var alone = X509Certificate2.CreateFromPem(certificate);
            // .NET cannot load keys of other algorithms, such as Ed25519.
            if (alone.GetKeyAlgorithm() is RsaKey or EllipticKey) X509Certificate2.CreateFromPem(certificate, key).Dispose();
            return null;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            return "tls: the certificate cannot be read, or the private key does not match its public key";
        }
    }
}
