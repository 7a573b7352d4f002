using System.Formats.Asn1;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>Checks the signature of one certificate. .NET can check only whole chains, so this calls the OpenSSL that .NET uses.</summary>
internal static unsafe class CertificateSignature
{
    private const string Rsa = "1.2.840.113549.1.1.1", Elliptic = "1.2.840.10045.2.1", Ed25519 = "1.3.101.112";
    private const string Pss = "1.2.840.113549.1.1.10";
    private const int LeastRsaBits = 1024;

    /// <summary>RSA and ECDSA with SHA-256, SHA-384 and SHA-512, and Ed25519.</summary>
    private static readonly string[] Algorithms =
    [
        "1.2.840.113549.1.1.11", "1.2.840.113549.1.1.12", "1.2.840.113549.1.1.13",
        "1.2.840.10045.4.3.2", "1.2.840.10045.4.3.3", "1.2.840.10045.4.3.4", Ed25519,
    ];

    /// <summary>P-224, P-256, P-384 and P-521.</summary>
    private static readonly string[] Curves = ["1.3.132.0.33", "1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"];

    private static readonly Lazy<nint> Library = new(() =>
    {
        long major = SafeEvpPKeyHandle.OpenSslVersion >> 28;
        return NativeLibrary.Load(major == 1 ? "libcrypto.so.1.1" : $"libcrypto.so.{major}");
    });

    /// <summary>True if Go accepts the algorithm of the signature and the key of the signer.</summary>
    public static bool IsStrong(X509Certificate2 signed, X509Certificate2 signer)
    {
        string? algorithm = signed.SignatureAlgorithm.Value;
        return (algorithm == Pss ? HasUsualPss(signed) : Algorithms.Contains(algorithm)) && IsStrong(signer.PublicKey);
    }

    public static bool IsValid(X509Certificate2 signed, X509Certificate2 signer)
    {
        var keyOf = (delegate* unmanaged<nint, nint>)NativeLibrary.GetExport(Library.Value, "X509_get0_pubkey");
        var verify = (delegate* unmanaged<nint, nint, int>)NativeLibrary.GetExport(Library.Value, "X509_verify");
        var clearErrors = (delegate* unmanaged<void>)NativeLibrary.GetExport(Library.Value, "ERR_clear_error");
        nint key = keyOf(signer.Handle);
        bool isValid = key != 0 && verify(signed.Handle, key) == 1;
        clearErrors();
        GC.KeepAlive(signed);
        GC.KeepAlive(signer);
        return isValid;
    }

    private static bool IsStrong(PublicKey key) => key.Oid.Value switch
    {
        Rsa => Read(key.EncodedKeyValue.RawData).ReadSequence().ReadInteger().GetBitLength() >= LeastRsaBits,
        Elliptic => Read(key.EncodedParameters?.RawData) is var curve
            && curve.PeekTag() == Asn1Tag.ObjectIdentifier && Curves.Contains(curve.ReadObjectIdentifier()),
        var other => other == Ed25519,
    };

    /// <summary>True if message and mask have the same hash of SHA-2, and the salt has its size.</summary>
    private static bool HasUsualPss(X509Certificate2 signed)
    {
        AsnReader certificate = Read(signed.RawDataMemory).ReadSequence();
        certificate.ReadEncodedValue();
        AsnReader algorithm = certificate.ReadSequence();
        algorithm.ReadObjectIdentifier();
        AsnReader parameters = algorithm.ReadSequence();
        AsnReader Field(int number) => parameters.ReadSequence(new Asn1Tag(TagClass.ContextSpecific, number));
        string hash = Field(0).ReadSequence().ReadObjectIdentifier();
        AsnReader mask = Field(1).ReadSequence();
        mask.ReadObjectIdentifier();
        if (mask.ReadSequence().ReadObjectIdentifier() != hash || !Field(2).TryReadInt32(out int salt)) return false;
        return (hash, salt) is ("2.16.840.1.101.3.4.2.1", 32) or ("2.16.840.1.101.3.4.2.2", 48) or ("2.16.840.1.101.3.4.2.3", 64);
    }

    private static AsnReader Read(ReadOnlyMemory<byte> bytes) => new(bytes, AsnEncodingRules.DER);
}
