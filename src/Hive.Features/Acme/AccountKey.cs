using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Acme;

namespace Hive.Features.Acme;

/// <summary>The key of the ACME account, and the signed messages of RFC 8555, section 6.2.</summary>
internal sealed class AccountKey
{
    private const int LongestCommonName = 64;
    private readonly ECPoint _point;

    public AccountKey(string pem)
    {
        using ECDsa key = Load(pem);
        (Pem, _point) = (pem, key.ExportParameters(includePrivateParameters: false).Q);
    }

    public string Pem { get; }

    /// <summary>The members are in the order that a thumbprint needs (RFC 7638).</summary>
    private JsonObject Public => new()
    {
        ["crv"] = "P-256",
        ["kty"] = "EC",
        ["x"] = Base64Url.EncodeToString(_point.X),
        ["y"] = Base64Url.EncodeToString(_point.Y),
    };

    private string Thumbprint => field ??= Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(Public.ToJsonString())));

    public static string Generate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return key.ExportECPrivateKeyPem() + "\n";
    }

    public static bool IsUsable(string pem)
    {
        try
        {
            using ECDsa key = Load(pem);
            return key.ExportParameters(includePrivateParameters: true).Curve.Oid?.Value == ECCurve.NamedCurves.nistP256.Oid.Value;
        }
        catch (Exception unusable) when (unusable is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>The signing request of an order, in DER.</summary>
    public static byte[] RequestFor(OpenOrder order)
    {
        using ECDsa key = Load(order.Key);
        var subject = new X500DistinguishedNameBuilder();
        if (order.Hosts.FirstOrDefault(host => host.Length <= LongestCommonName) is { } first) subject.AddCommonName(first);
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in order.Hosts) names.AddDnsName(host);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSigningRequest();
    }

    public string AnswerTo(string token) => $"{token}.{Thumbprint}";

    /// <param name="account">Null while the account's address is unknown.</param>
    /// <param name="payload">Null for a read.</param>
    public JsonObject Sign(string url, string nonce, string? account, JsonObject? payload)
    {
        using ECDsa key = Load(Pem);
        var header = new JsonObject { ["alg"] = "ES256", ["nonce"] = nonce, ["url"] = url };
        if (account is null) header["jwk"] = Public;
        else header["kid"] = account;
        return Envelope(header, payload, bytes => key.SignData(bytes, HashAlgorithmName.SHA256));
    }

    /// <summary>Binds this key to an account that the authority already knows.</summary>
    public JsonObject Bind(string url, string id, byte[] secret) =>
        Envelope(new JsonObject { ["alg"] = "HS256", ["kid"] = id, ["url"] = url }, Public, bytes => HMACSHA256.HashData(secret, bytes));

    private static JsonObject Envelope(JsonObject header, JsonObject? payload, Func<byte[], byte[]> sign)
    {
        static string Encode(JsonObject? part) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(part?.ToJsonString() ?? ""));
        (string head, string body) = (Encode(header), Encode(payload));
        string signature = Base64Url.EncodeToString(sign(Encoding.ASCII.GetBytes($"{head}.{body}")));
        return new JsonObject { ["protected"] = head, ["payload"] = body, ["signature"] = signature };
    }

    private static ECDsa Load(string pem)
    {
        var key = ECDsa.Create();
        key.ImportFromPem(pem);
        return key;
    }
}
