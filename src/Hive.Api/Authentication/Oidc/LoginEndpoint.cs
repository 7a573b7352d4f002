using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Primitives;
using Hive.Store;

namespace Hive.Api.Authentication.Oidc;

/// <summary>
/// <c>/hive/v1/login</c>, for the dashboard and <c>hive login</c>. GET says where a person logs in.
/// POST changes a code or a refresh token for an ID token. The queen does this for them, because it
/// has the client's secret and the provider's authority, and a browser may not call another site.
/// </summary>
public sealed class LoginEndpoint(IdTokens tokens, ObjectStorage storage, ApiLimits limits, TimeProvider time) : IEndpoint
{
    public const string Path = "/hive/v1/login";

    /// <summary>The Secret in kube-system, and its key, with the client's secret. A public client has none.</summary>
    public const string SecretName = "hive-oidc", SecretKey = "clientSecret";

    private static readonly string[] UsualScopes = ["email", "profile", "groups", "offline_access"];

    private static readonly StatusError NoProvider = new(404, "NotFound",
        "this cluster has no login provider; an administrator names one with the settings oidcIssuer and oidcClientId");

    private static readonly StatusError TooManyFailures =
        StatusErrors.Overloaded with { Message = "too many logins have failed; try again in a minute" };

    private readonly LoginAttempts _attempts = new(limits, time);

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != Path) return false;
        request.Http.Response.Headers.CacheControl = "no-store";
        if ((await AnswerAsync(request)).TryGet(out JsonObject? answer, out StatusError? error)) await request.AnswerLineAsync(200, answer);
        else await request.RefuseAsync(error);
        return true;
    }

    /// <summary>Reads this queen's own state, so that people can log in while the cluster has no majority.</summary>
    private async ValueTask<Outcome<JsonObject>> AnswerAsync(ApiRequest request)
    {
        if (!request.IsMethod("GET") && !request.IsMethod("POST")) return StatusErrors.MethodNotAllowed;
        if (!request.IsSecure) return StatusErrors.BadRequest("a login needs https");
        StoreSnapshot at = storage.Local;
        if (IdTokens.RulesAt(at) is not { } rules) return NoProvider;
        OidcProvider provider = tokens.ProviderOf(rules);
        Outcome<ProviderDocument> published = await provider.DocumentAsync(request.Cancellation);
        if (!published.TryGet(out ProviderDocument? document, out StatusError? error)) return error;
        if (request.IsMethod("GET")) return Describe(rules, document, StoredSettings.Read(at));

        if (!(await request.ReadBodyAsync()).TryGet(out byte[]? body, out error)) return error;
        if (FormOf(body) is not { } form)
        {
            return StatusErrors.BadRequest("the body must be a JSON object with code, verifier and redirect, or with refreshToken");
        }
        if (!ClientSecret.TryRead(SecretAt(at), out string? secret)) return OidcRules.Refusal(ClientSecret.Undecodable);
        if (!_attempts.TryBegin(request.Http.Connection.RemoteIpAddress)) return TooManyFailures;
        Outcome<JsonObject> redeemed = await provider.RedeemAsync(document, rules.ClientId, secret, form, request.Cancellation);
        if (!redeemed.TryGet(out JsonObject? given, out error)) return error;
        _attempts.Succeeded(request.Http.Connection.RemoteIpAddress);
        if (OidcProvider.TextOf(given, "id_token") is not { } token
            || await tokens.AuthenticateAsync(token, at, request.Cancellation) is not { } checkedToken)
        {
            return OidcRules.Refusal("the provider gave no signed ID token of its issuer");
        }
        if (!checkedToken.TryGet(out Caller? user, out error)) return error;
        return new JsonObject
        {
            ["token"] = token,
            ["refreshToken"] = OidcProvider.TextOf(given, "refresh_token"),
            ["user"] = user.Name,
        };
    }

    private static JsonObject Describe(OidcRules rules, ProviderDocument document, ClusterSettings settings)
    {
        string[] chosen = OidcSettings.Entries(settings.Get(OidcSettings.Scopes));
        // A provider need not list its scopes. Those of the standard are then the best guess.
        IEnumerable<string> usual = document.Scopes.Count > 0 ? UsualScopes.Intersect(document.Scopes) : ["email", "profile"];
        var parameters = new JsonObject();
        foreach (string[] entry in OidcSettings.Entries(settings.Get(OidcSettings.Parameters)).Select(entry => entry.Split('=', 2)))
        {
            parameters[entry[0]] = entry[1];
        }
        return new JsonObject
        {
            ["issuer"] = rules.Issuer,
            ["authorization"] = document.Authorization.AbsoluteUri,
            ["clientId"] = rules.ClientId,
            ["scope"] = string.Join(' ', (chosen.Length > 0 ? chosen : usual).Prepend("openid").Distinct()),
            ["parameters"] = parameters,
        };
    }

    /// <summary>A code is accepted only with its verifier (PKCE), so that a stolen one is useless.</summary>
    private static Dictionary<string, string>? FormOf(byte[] body)
    {
        try
        {
            if (DeepJson.Parse(body) is not JsonObject asked) return null;
            string? Text(string name) => OidcProvider.TextOf(asked, name) is { Length: > 0 } text ? text : null;
            if (Text("refreshToken") is { } refresh) return new() { ["grant_type"] = "refresh_token", ["refresh_token"] = refresh };
            return (Text("code"), Text("verifier"), Text("redirect")) is ({ } code, { } proof, { } redirect)
                ? new() { ["grant_type"] = "authorization_code", ["code"] = code, ["code_verifier"] = proof, ["redirect_uri"] = redirect }
                : null;
        }
        catch (Exception malformed) when (malformed is JsonException or ArgumentException or InvalidOperationException)
        {
            return null;
        }
    }

    private ReadOnlySpan<byte> SecretAt(StoreSnapshot at) =>
        storage.Find(at, KindOf<Secret>.Definition, "kube-system", SecretName)?.Value is Secret secret
            && secret.Data.TryGetValue(SecretKey, out Bytes value) ? value.Span : [];
}
