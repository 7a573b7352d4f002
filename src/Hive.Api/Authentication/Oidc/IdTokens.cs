using System.Buffers.Text;
using System.Text.Json;
using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Primitives;
using Hive.Store;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Hive.Api.Authentication.Oidc;

/// <summary>Finds the user of an ID token from the provider that the cluster's settings name.</summary>
public sealed class IdTokens(TimeProvider time, ILogger log) : IDisposable
{
    /// <summary>Only algorithms with a private key. With a shared one, each reader of the provider's keys could sign.</summary>
    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    private readonly Lock _gate = new();
    private OidcProvider? _provider;

    /// <returns>Null if the token does not claim to be from the provider.</returns>
    public async ValueTask<Outcome<Caller>?> AuthenticateAsync(string token, StoreSnapshot at, CancellationToken cancellation)
    {
        if (RulesAt(at) is not { } rules || Parse(token) is not { IsEncrypted: false } parsed || parsed.Issuer != rules.Issuer) return null;
        OidcProvider provider = ProviderOf(rules);
        if (!(await provider.DocumentAsync(cancellation)).TryGet(out ProviderDocument? known, out StatusError? error)) return error;
        if (!await IsSignedAsync(parsed, known))
        {
            if (!(await provider.NewestAsync(cancellation)).TryGet(out known, out error)) return error;
            if (!await IsSignedAsync(parsed, known)) return OidcRules.Refusal("no key of the provider has signed the token");
        }
        using JsonDocument claims = DeepJson.Document(Base64Url.DecodeFromChars(parsed.EncodedPayload));
        if (!rules.UserOf(claims.RootElement, time.GetUtcNow()).TryGet(out Caller? user, out error)) return error;
        StatusError? Revocation(StoreSnapshot state) =>
            RulesAt(state) == rules ? null : OidcRules.Refusal("the login settings have changed");
        return user with { Credential = new([HiveKeys.Settings], Revocation) };
    }

    public void Dispose() => _provider?.Dispose();

    internal static OidcRules? RulesAt(StoreSnapshot at) => OidcRules.Of(StoredSettings.Read(at));

    internal OidcProvider ProviderOf(OidcRules rules)
    {
        lock (_gate)
        {
            if (_provider is { } known && known.Issuer == rules.Issuer && known.Authority == rules.Authority) return known;
            _provider?.Dispose();
            return _provider = new OidcProvider(rules.Issuer, rules.Authority, time, log);
        }
    }

    private static JsonWebToken? Parse(string token)
    {
        try
        {
            return new JsonWebToken(token);
        }
        catch (Exception malformed) when (malformed is ArgumentException or SecurityTokenException)
        {
            return null;
        }
    }

    /// <summary><see cref="OidcRules"/> checks time and audience, with the queen's clock and with clear reasons.</summary>
    private static async Task<bool> IsSignedAsync(JsonWebToken token, ProviderDocument provider)
    {
        var wanted = new TokenValidationParameters
        {
            IssuerSigningKeys = provider.Keys,
            ValidAlgorithms = Algorithms,
            ValidIssuer = token.Issuer,
            LifetimeValidator = AcceptsAnyTime,
            AudienceValidator = AcceptsAnyAudience,
        };
        return (await new JsonWebTokenHandler().ValidateTokenAsync(token, wanted)).IsValid;
    }

    private static bool AcceptsAnyTime(DateTime? from, DateTime? until, SecurityToken token, TokenValidationParameters wanted) => true;

    private static bool AcceptsAnyAudience(IEnumerable<string> audiences, SecurityToken token, TokenValidationParameters wanted) => true;
}
