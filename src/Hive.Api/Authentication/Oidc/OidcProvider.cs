using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Protocol;
using Hive.Platform.Certificates;
using Hive.Platform.Outside;
using Hive.Primitives;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace Hive.Api.Authentication.Oidc;

/// <summary>What a provider has published about itself.</summary>
internal sealed record ProviderDocument(
    Uri Authorization, Uri Token, IReadOnlyList<string> Scopes, bool TakesSecretInBody, IReadOnlyList<SecurityKey> Keys);

/// <summary>
/// Calls an OpenID Connect provider. It keeps the provider's keys while the provider is away, so that
/// people who are logged in can go on working.
/// </summary>
internal sealed partial class OidcProvider : IDisposable
{
    private const int AnswerBytes = 1 << 20, Connections = 8;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>How long requests wait for a fetch if the last document can serve them.</summary>
    private static readonly TimeSpan BriefWait = TimeSpan.FromSeconds(1);

    /// <summary>A key that the provider has withdrawn is accepted for about this time.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(10);

    /// <summary>Forged tokens cause at most one fetch in this time.</summary>
    private static readonly TimeSpan LeastPause = TimeSpan.FromSeconds(5);

    private readonly HttpClient _client;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Lock _gate = new();
    private Task<Outcome<ProviderDocument>>? _fetch;
    private long _fetchBegan;
    private volatile ProviderDocument? _known;

    public OidcProvider(string issuer, string authority, TimeProvider time, ILogger log)
    {
        (Issuer, Authority, _time, _log) = (issuer, authority, time, log);
        var handler = new OutsideHandler(ForeignTrust.OfBundle(authority));
        handler.Sockets.MaxConnectionsPerServer = Connections;
        // A code works once, so its request must not go to a connection that the provider is closing.
        handler.Sockets.PooledConnectionLifetime = TimeSpan.Zero;
        _client = new HttpClient(handler) { Timeout = Patience, MaxResponseContentBufferSize = AnswerBytes };
    }

    public string Issuer { get; }

    public string Authority { get; }

    /// <summary>Waits long for the provider only if it has never answered.</summary>
    public async ValueTask<Outcome<ProviderDocument>> DocumentAsync(CancellationToken cancellation)
    {
        if (_known is null) return await FetchAsync(LeastPause).WaitAsync(cancellation);
        Task fetch = FetchAsync(KeptFor);
        TimeSpan left = BriefWait - _time.GetElapsedTime(Volatile.Read(ref _fetchBegan));
        if (!fetch.IsCompleted && left > TimeSpan.Zero) await Task.WhenAny(fetch, Task.Delay(left, _time, cancellation));
        return _known;
    }

    /// <summary>Asks again, because a token has a key that the last document lacks.</summary>
    public Task<Outcome<ProviderDocument>> NewestAsync(CancellationToken cancellation) => FetchAsync(LeastPause).WaitAsync(cancellation);

    /// <summary>Sends a code or a refresh token to the token endpoint.</summary>
    /// <param name="secret">Null for a public client.</param>
    public async Task<Outcome<JsonObject>> RedeemAsync(
        ProviderDocument document, string client, string? secret, Dictionary<string, string> form, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, document.Token);
        if (secret is null || document.TakesSecretInBody)
        {
            form["client_id"] = client;
            if (secret is not null) form["client_secret"] = secret;
        }
        else
        {
            string login = $"{Uri.EscapeDataString(client)}:{Uri.EscapeDataString(secret)}";
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        }
        request.Content = new FormUrlEncodedContent(form);
        Outcome<JsonObject> redeemed = await AskAsync(request, cancellation);
        if (redeemed.Error is { } error && form.TryGetValue("refresh_token", out string? token))
        {
            LoginNotRenewed(_log, error.Message.Replace(token, "...", StringComparison.Ordinal));
        }
        return redeemed;
    }

    public void Dispose() => _client.Dispose();

    public static string? TextOf(JsonObject fields, string name) => fields[name] is JsonValue value && value.TryGetValue(out string? text)
        ? text
        : null;

    /// <summary>All callers share one fetch.</summary>
    private Task<Outcome<ProviderDocument>> FetchAsync(TimeSpan olderThan)
    {
        lock (_gate)
        {
            if (_fetch is not null && (!_fetch.IsCompleted || _time.GetElapsedTime(_fetchBegan) < olderThan)) return _fetch;
            _fetchBegan = _time.GetTimestamp();
            return _fetch = Task.Run(RenewDocumentAsync);
        }
    }

    private async Task<Outcome<ProviderDocument>> RenewDocumentAsync()
    {
        Outcome<ProviderDocument> read = await ReadDocumentAsync();
        if (read.Error is { } error) KeysNotRenewed(_log, error.Message);
        return read;
    }

    private async Task<Outcome<ProviderDocument>> ReadDocumentAsync()
    {
        using var discovery = new HttpRequestMessage(HttpMethod.Get, Issuer.TrimEnd('/') + "/.well-known/openid-configuration");
        if (!(await AskAsync(discovery, CancellationToken.None)).TryGet(out JsonObject? found, out StatusError? error)) return error;
        if (TextOf(found, "issuer") is var issuer && issuer != Issuer)
        {
            return Trouble($"calls itself \"{issuer}\"; the setting oidcIssuer must have exactly that text");
        }
        if (UrlOf(found, "authorization_endpoint") is not { } authorization || UrlOf(found, "token_endpoint") is not { } token
            || UrlOf(found, "jwks_uri") is not { } keysUrl)
        {
            return Trouble("names no https URL for authorization_endpoint, token_endpoint or jwks_uri");
        }
        using var keys = new HttpRequestMessage(HttpMethod.Get, keysUrl);
        if (!(await AskAsync(keys, CancellationToken.None)).TryGet(out JsonObject? set, out error)) return error;
        string[] methods = ListOf(found, "token_endpoint_auth_methods_supported");
        try
        {
            return _known = new ProviderDocument(authorization, token, ListOf(found, "scopes_supported"),
                methods.Contains("client_secret_post") && !methods.Contains("client_secret_basic"),
                [.. new JsonWebKeySet(set.ToJsonString()).GetSigningKeys()]);
        }
        catch (ArgumentException malformed)
        {
            return Trouble($"has keys that cannot be read: {malformed.Message}");
        }
    }

    /// <summary>An error of OAuth is a refusal of the caller. All others are the provider's trouble.</summary>
    private async Task<Outcome<JsonObject>> AskAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        request.Headers.Accept.ParseAdd(MediaTypes.Json);
        try
        {
            using HttpResponseMessage answer = await _client.SendAsync(request, cancellation);
            JsonObject? body = ObjectOf(await answer.Content.ReadAsByteArrayAsync(cancellation));
            if (answer.IsSuccessStatusCode && body is not null) return body;
            return request.Method == HttpMethod.Post && (int)answer.StatusCode is 400 or 401 or 403 && body?["error"] is { } code
                ? OidcRules.Refusal($"the provider refuses the login: {code} {TextOf(body, "error_description")}".TrimEnd()
                    + ($"{code}" == "invalid_client" ? $"; check oidcClientId and the Secret kube-system/{LoginEndpoint.SecretName}" : ""))
                : Trouble($"answers {request.RequestUri} with {(answer.IsSuccessStatusCode ? "no JSON" : (int)answer.StatusCode)}");
        }
        catch (Exception failed) when (failed is OperationCanceledException or ObjectDisposedException
            && !cancellation.IsCancellationRequested)
        {
            return Trouble($"does not answer within {Patience.TotalSeconds} s");
        }
        catch (HttpRequestException failed)
        {
            return Trouble(failed.InnerException is AuthenticationException untrusted
                ? $"has a certificate that is not trusted ({untrusted.Message}); check its name and the setting oidcAuthority"
                : $"cannot be reached: {failed.Message}");
        }
    }

    private static JsonObject? ObjectOf(byte[] json)
    {
        try
        {
            return JsonNode.Parse(json, null, new() { AllowDuplicateProperties = false, MaxDepth = DeepJson.Depth }) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static Uri? UrlOf(JsonObject fields, string name) =>
        Uri.TryCreate(TextOf(fields, name), UriKind.Absolute, out Uri? url) && url.Scheme == Uri.UriSchemeHttps ? url : null;

    private static string[] ListOf(JsonObject fields, string name) => [.. (fields[name] as JsonArray ?? []).Select(item => $"{item}")];

    /// <summary>Not 503, which clients take for a queen that is away.</summary>
    private StatusError Trouble(string what) => new(502, "BadGateway", $"the login provider {Issuer} {what}");

    [LoggerMessage(LogLevel.Warning, "the keys for logins were not renewed: {Problem}")]
    private static partial void KeysNotRenewed(ILogger log, string problem);

    [LoggerMessage(LogLevel.Information, "a login was not renewed: {Problem}")]
    private static partial void LoginNotRenewed(ILogger log, string problem);
}
