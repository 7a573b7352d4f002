using System.Text.Json.Nodes;
using Hive.Api.Documents;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;

namespace Hive.Api.Authentication;

/// <summary>
/// OpenID discovery documents for service account tokens. With them, other systems can verify the
/// tokens without calling this cluster each time.
/// </summary>
public sealed class IssuerEndpoint(ServiceAccountTokens tokens, ApiLimits limits) : IEndpoint
{
    private const string ConfigurationPath = "/.well-known/openid-configuration", KeysPath = "/openid/v1/jwks";

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        (JsonObject? document, string type) = request.Path switch
        {
            ConfigurationPath => (Configuration(), MediaTypes.Json),
            KeysPath => (tokens.PublicKeys(), "application/jwk-set+json"),
            _ => (null, ""),
        };
        if (document is null) return false;
        if (!request.IsMethod("GET") && !request.IsMethod("HEAD"))
        {
            await request.RefuseAsync(StatusErrors.MethodNotAllowed);
            return true;
        }
        request.Http.Response.Headers.CacheControl = "public, max-age=3600";
        await ResponseWriting.WriteAsync(request.Http, 200, EndpointJson.Write(document), type, limits);
        return true;
    }

    private JsonObject Configuration() => new()
    {
        ["issuer"] = tokens.Issuer,
        ["jwks_uri"] = tokens.Issuer + KeysPath,
        ["response_types_supported"] = new JsonArray("id_token"),
        ["subject_types_supported"] = new JsonArray("public"),
        ["id_token_signing_alg_values_supported"] = new JsonArray("ES256"),
    };
}
