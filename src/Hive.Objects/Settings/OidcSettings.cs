using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Objects;

/// <summary>The settings for logins by OpenID Connect. They mean what kube-apiserver's flags <c>--oidc-*</c> mean.</summary>
public static class OidcSettings
{
    public static readonly Setting<string> Issuer = Text("oidcIssuer", "", "an https URL without a query, such as https://id.example.com",
        "The OpenID Connect provider at which people log in. Its tokens must have exactly this issuer.",
        text => text.Length == 0 || (IsWord(text) && text.StartsWith("https://", StringComparison.Ordinal)
            && Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { UserInfo: "", Query: "", Fragment: "" }));

    public static readonly Setting<string> ClientId = Word("oidcClientId", "", "an id",
        "The id that the provider has for this cluster. Tokens must have it as an audience.");

    public static readonly Setting<string> Authority = Text("oidcAuthority", "", "certificates in PEM, such as \"$(cat ca.crt)\"",
        "The CA of the provider's certificate. Without it, those of the queen's machine are trusted.", AreCertificates) with
    { Longest = 256 * 1024 };

    public static readonly Setting<string> UsernameClaim = Text("oidcUsernameClaim", "sub", "a claim, such as email",
        "The claim with the user's name.", text => text.Length > 0 && IsWord(text));

    public static readonly Setting<string> UsernamePrefix = Word("oidcUsernamePrefix", "", "a text, or - for no prefix",
        "Put before each user's name. If it is not set, names other than email begin with the issuer and #.");

    public static readonly Setting<string> GroupsClaim = Word("oidcGroupsClaim", "", "a claim, such as groups",
        "The claim with the user's groups.");

    public static readonly Setting<string> GroupsPrefix = Word("oidcGroupsPrefix", "", "a text, such as oidc:", "Put before each group.");

    public static readonly Setting<string> RequiredClaims = Text("oidcRequiredClaims", "", "entries CLAIM=VALUE, such as hd=example.com",
        "Claims that each token must have.", text => Entries(text).All(entry => entry.IndexOf('=', StringComparison.Ordinal) > 0));

    public static readonly Setting<string> Scopes = Text("oidcScopes", "", "scopes, such as email,groups",
        "What a login asks for besides openid. If it is not set, those of email, profile, groups and offline_access that the provider has.",
        text => Entries(text).All(IsWord));

    public static readonly Setting<string> Parameters = Text("oidcParameters", "",
        "entries NAME=VALUE that the code flow does not need itself, such as prompt=login",
        "Further parameters of a login at the provider. An empty value leaves out one that Hive would send.",
        text => Entries(text).All(entry => entry.Split('=', 2) is [{ Length: > 0 } name, _] && !IsOfFlow(name)));

    public static ImmutableArray<Setting> All { get; } =
        [Issuer, ClientId, Authority, UsernameClaim, UsernamePrefix, GroupsClaim, GroupsPrefix, RequiredClaims, Scopes, Parameters];

    /// <summary>The entries of a list. Unlike those of a <see cref="ListSetting{T}"/>, they keep their case.</summary>
    public static string[] Entries(string text) => text.Split([',', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    internal static Setting<string> Word(string name, string usual, string expected, string description) =>
        Text(name, usual, expected + ", without spaces", description, IsWord);

    internal static Setting<string> Text(string name, string usual, string expected, string description, Func<string, bool> isAllowed)
    {
        return new(name, usual, expected, description, TryRead);

        bool TryRead(string text, [MaybeNullWhen(false)] out string value) => isAllowed(value = text);
    }

    private static bool IsOfFlow(string parameter) => parameter is "response_type" or "response_mode" or "client_id" or "scope"
        or "redirect_uri" or "state" or "code_challenge" or "code_challenge_method";

    internal static bool IsWord(string text) => !text.Any(c => char.IsWhiteSpace(c) || char.IsControl(c));

    /// <summary>A key is refused, because every drone reads the settings.</summary>
    internal static bool AreCertificates(string text)
    {
        if (text.Length == 0) return true;
        var found = new X509Certificate2Collection();
        try
        {
            found.ImportFromPem(text);
            return found.Count > 0 && !text.Contains("PRIVATE KEY", StringComparison.Ordinal);
        }
        catch (CryptographicException)
        {
            return false;
        }
    }
}
