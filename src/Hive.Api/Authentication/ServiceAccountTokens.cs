using System.Buffers.Text;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Api.Authentication;

/// <summary>The content of a service account token.</summary>
/// <param name="ServiceAccountUid">The token is valid only for the account with this UID.</param>
/// <param name="PodName">The pod to which the token is bound; it becomes invalid with the pod.
/// Empty for none.</param>
/// <param name="SecretName">The Secret to which the token is bound; it becomes invalid with the
/// Secret. Empty for none.</param>
public sealed record TokenClaims(
    string Namespace, string ServiceAccount, string ServiceAccountUid, ImmutableArray<string> Audiences,
    DateTimeOffset IssuedAt, DateTimeOffset Expires, string PodName = "", string PodUid = "", string NodeName = "", string Id = "",
    string SecretName = "", string SecretUid = "", string NodeUid = "");

/// <summary>
/// Issues and verifies service account tokens: JSON web tokens signed with ES256. All queens have
/// the key.
/// </summary>
public sealed class ServiceAccountTokens(ECDsa key, string issuer, ImmutableArray<string> audiences)
{
    private readonly string _keyId = Base64Url.EncodeToString(SHA256.HashData(key.ExportSubjectPublicKeyInfo()));

    /// <summary>
    /// The issuer in the tokens. <see cref="IssuerEndpoint"/> serves its discovery documents.
    /// </summary>
    public string Issuer => issuer;

    /// <summary>The public key as a JSON web key set, with which others can verify tokens.</summary>
    public JsonObject PublicKeys()
    {
        ECParameters point = key.ExportParameters(includePrivateParameters: false);
        return new JsonObject
        {
            ["keys"] = new JsonArray(new JsonObject
            {
                ["use"] = "sig",
                ["kty"] = "EC",
                ["kid"] = _keyId,
                ["crv"] = "P-256",
                ["alg"] = "ES256",
                ["x"] = Base64Url.EncodeToString(point.Q.X),
                ["y"] = Base64Url.EncodeToString(point.Q.Y),
            }),
        };
    }

    /// <summary>The audiences for which the API server accepts tokens.</summary>
    public ImmutableArray<string> Audiences => audiences;

    /// <summary>With the issuer and the audiences that every cluster has.</summary>
    public static ServiceAccountTokens OfCluster(ECDsa key) =>
        new(key, "https://kubernetes.default.svc",
            ["https://kubernetes.default.svc", "kubernetes", "https://kubernetes.default.svc.cluster.local"]);

    public string Issue(TokenClaims claims)
    {
        string header = Encode(new JsonObject { ["alg"] = "ES256", ["kid"] = _keyId });
        JsonObject? pod = claims.PodName.Length == 0 ? null : new JsonObject { ["name"] = claims.PodName, ["uid"] = claims.PodUid };
        JsonObject? node = claims.NodeName.Length == 0 ? null : new JsonObject { ["name"] = claims.NodeName };
        if (node is not null && claims.NodeUid.Length > 0) node["uid"] = claims.NodeUid;
        var space = new JsonObject
        {
            ["namespace"] = claims.Namespace,
            ["serviceaccount"] = new JsonObject { ["name"] = claims.ServiceAccount, ["uid"] = claims.ServiceAccountUid },
        };
        if (pod is not null) space["pod"] = pod;
        if (node is not null) space["node"] = node;
        if (claims.SecretName.Length > 0) space["secret"] = new JsonObject { ["name"] = claims.SecretName, ["uid"] = claims.SecretUid };
        var body = new JsonObject
        {
            ["aud"] = new JsonArray([.. claims.Audiences.Select(audience => (JsonNode)audience)]),
            ["exp"] = claims.Expires.ToUnixTimeSeconds(),
            ["iat"] = claims.IssuedAt.ToUnixTimeSeconds(),
            ["iss"] = issuer,
            ["jti"] = claims.Id.Length > 0 ? claims.Id : Guid.NewGuid().ToString(),
            ["kubernetes.io"] = space,
            ["nbf"] = claims.IssuedAt.ToUnixTimeSeconds(),
            ["sub"] = $"system:serviceaccount:{claims.Namespace}:{claims.ServiceAccount}",
        };
        string signed = $"{header}.{Encode(body)}";
        lock (key)
        {
            return $"{signed}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
        }
    }

    /// <summary>
    /// Verifies a token. Null if it was not issued here, was forged, has expired, or has none of
    /// the audiences.
    /// </summary>
    /// <param name="accepted">Required audiences. Empty: those of the API server.</param>
    public TokenClaims? Verify(string token, DateTimeOffset now, IReadOnlyCollection<string>? accepted = null)
    {
        string[] parts = token.Split('.');
        if (parts.Length != 3 || parts.Any(part => !Base64Url.IsValid(part))) return null;
        byte[] signature = Base64Url.DecodeFromChars(parts[2]);
        lock (key)
        {
            if (!key.VerifyData(Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}"), signature, HashAlgorithmName.SHA256)) return null;
        }
        // The signature is valid, so this cluster has written the rest.
        using JsonDocument body = DeepJson.Document(Base64Url.DecodeFromChars(parts[1]));
        JsonElement root = body.RootElement;
        TokenClaims claims = Read(root);
        bool inTime = claims.Expires > now && claims.IssuedAt <= now + TimeSpan.FromMinutes(5);
        bool forUs = claims.Audiences.Any(audience =>
            (accepted is { Count: > 0 } ? accepted : audiences).Contains(audience, StringComparer.Ordinal));
        return inTime && forUs && root.GetProperty("iss").GetString() == issuer ? claims : null;
    }

    private static TokenClaims Read(JsonElement root)
    {
        JsonElement space = root.GetProperty("kubernetes.io");
        JsonElement account = space.GetProperty("serviceaccount");
        string Text(string part, string name) =>
            space.TryGetProperty(part, out JsonElement of) && of.TryGetProperty(name, out JsonElement value) ? value.GetString()! : "";
        return new TokenClaims(
            space.GetProperty("namespace").GetString()!, account.GetProperty("name").GetString()!, account.GetProperty("uid").GetString()!,
            [.. root.GetProperty("aud").EnumerateArray().Select(audience => audience.GetString()!)],
            DateTimeOffset.FromUnixTimeSeconds(root.GetProperty("iat").GetInt64()),
            DateTimeOffset.FromUnixTimeSeconds(root.GetProperty("exp").GetInt64()),
            Text("pod", "name"), Text("pod", "uid"), Text("node", "name"),
            root.TryGetProperty("jti", out JsonElement id) ? id.GetString() ?? "" : "",
            Text("secret", "name"), Text("secret", "uid"), Text("node", "uid"));
    }

    private static string Encode(JsonObject value) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(value.ToJsonString()));
}
