using System.Collections.Immutable;
using System.Text.Json;
using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Authentication.Oidc;

/// <summary>Which provider the cluster trusts, and which user the claims of its ID tokens stand for.</summary>
internal sealed record OidcRules(
    string Issuer, string ClientId, string Authority, string UsernameClaim, string UsernamePrefix, string GroupsClaim, string GroupsPrefix,
    string RequiredClaims)
{
    /// <summary>A token may begin this much later than this queen's clock says.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(5);

    /// <summary>Null if the cluster has no provider.</summary>
    public static OidcRules? Of(ClusterSettings settings)
    {
        string issuer = settings.Get(OidcSettings.Issuer), client = settings.Get(OidcSettings.ClientId);
        if (issuer.Length == 0 || client.Length == 0) return null;
        string claim = settings.Get(OidcSettings.UsernameClaim);
        string prefix = settings.Get(OidcSettings.UsernamePrefix) switch
        {
            "-" => "",
            "" when claim != "email" => issuer + "#",
            var chosen => chosen,
        };
        return new(issuer, client, settings.Get(OidcSettings.Authority), claim, prefix, settings.Get(OidcSettings.GroupsClaim),
            settings.Get(OidcSettings.GroupsPrefix), settings.Get(OidcSettings.RequiredClaims));
    }

    public static StatusError Refusal(string why) => StatusErrors.Unauthorized with { Message = $"Unauthorized: {why}" };

    /// <param name="claims">The content of a token whose signature and issuer were checked.</param>
    public Outcome<Caller> UserOf(JsonElement claims, DateTimeOffset now)
    {
        if ((TimeProblem(claims, now) ?? ClaimProblem(claims)) is { } problem) return Refusal(problem);
        if (TextOf(claims, UsernameClaim) is not { Length: > 0 } name)
        {
            return Refusal($"the token has no text in the claim \"{UsernameClaim}\"; check the settings oidcUsernameClaim and oidcScopes");
        }
        if (GroupsClaim.Length > 0 && claims.TryGetProperty("_claim_names", out JsonElement elsewhere) && Has(elsewhere, GroupsClaim))
        {
            return Refusal("the token only says where its groups can be fetched; let the provider put fewer groups into it");
        }
        if ((GroupsClaim.Length == 0 ? [] : TextsOf(claims, GroupsClaim)) is not { } own)
        {
            return Refusal($"the claim \"{GroupsClaim}\" is neither a text nor a list of texts");
        }
        ImmutableArray<string> groups = [.. own.Select(group => GroupsPrefix + group)];
        return groups.Prepend(UsernamePrefix + name).FirstOrDefault(IsReserved) is { } reserved
            ? Refusal($"the name \"{reserved}\" is reserved for the cluster; set oidcUsernamePrefix or oidcGroupsPrefix, and bind a role")
            : new Caller(UsernamePrefix + name, groups.Add(Caller.Authenticated));
    }

    /// <summary>True for the names of queens, drones, service accounts and administrators. A provider must not assign them.</summary>
    private static bool IsReserved(string name) =>
        name.StartsWith("system:", StringComparison.Ordinal) || name.StartsWith("hive:queen", StringComparison.Ordinal);

    private static string? TimeProblem(JsonElement claims, DateTimeOffset now)
    {
        if (SecondsOf(claims, "exp") is not { } end) return "the token has no end";
        if (end <= now.ToUnixTimeSeconds()) return "the token has expired; log in again";
        return SecondsOf(claims, "nbf") > (now + ClockSkew).ToUnixTimeSeconds()
            ? "the token is not valid yet; compare the clocks of queen and provider"
            : null;
    }

    private string? ClaimProblem(JsonElement claims)
    {
        if (TextsOf(claims, "aud")?.Contains(ClientId) != true) return $"the token is not for the client \"{ClientId}\"";
        if (UsernameClaim == "email" && claims.TryGetProperty("email_verified", out JsonElement verified)
            && verified.ValueKind != JsonValueKind.True)
        {
            return "the provider has not verified the email address";
        }
        return OidcSettings.Entries(RequiredClaims).Select(entry => entry.Split('=', 2))
            .FirstOrDefault(pair => TextOf(claims, pair[0]) != pair[1]) is [var lacking, _]
            ? $"the claim \"{lacking}\" does not have the value of the setting oidcRequiredClaims"
            : null;
    }

    private static bool Has(JsonElement value, string name) => value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out _);

    private static double? SecondsOf(JsonElement claims, string name) =>
        claims.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.Number ? value.GetDouble() : null;

    private static string? TextOf(JsonElement claims, string name) =>
        claims.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    /// <summary>Empty if the claim is missing. Null if it has another type.</summary>
    private static string[]? TextsOf(JsonElement claims, string name) => !claims.TryGetProperty(name, out JsonElement value) ? []
        : value.ValueKind switch
        {
            JsonValueKind.Null => [],
            JsonValueKind.String => [value.GetString()!],
            JsonValueKind.Array when value.EnumerateArray().All(item => item.ValueKind == JsonValueKind.String) =>
                [.. value.EnumerateArray().Select(item => item.GetString()!)],
            _ => null,
        };
}
