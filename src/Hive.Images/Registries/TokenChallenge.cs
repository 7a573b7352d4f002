using System.Text.RegularExpressions;
using Hive.Images.Manifests;
using Hive.Platform.Outside;

namespace Hive.Images.Registries;

/// <summary>The token login of registries: a 401 names a server, which exchanges a login for a token.</summary>
internal static partial class TokenChallenge
{
    /// <summary>Where to ask for the right to pull a repository.</summary>
    /// <param name="parameters">The text after <c>Bearer</c> in <c>WWW-Authenticate</c>.</param>
    /// <param name="registry">The address that answered with 401.</param>
    public static Uri AddressOf(string parameters, Uri registry, string repository)
    {
        var values = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase) { ["scope"] = $"repository:{repository}:pull" };
        foreach (Match match in Parameter().Matches(parameters)) values[match.Groups["name"].Value] = match.Groups["value"].Value;
        if (!Uri.TryCreate(values.GetValueOrDefault("realm"), UriKind.Absolute, out Uri? realm)
            || !OutsideHandler.IsAsSafe(realm, registry))
        {
            throw new ImageException($"{registry.Authority} names no server with TLS for its tokens");
        }
        IEnumerable<string> query = values["scope"].Split(' ').Select(scope => "scope=" + Uri.EscapeDataString(scope));
        if (values.TryGetValue("service", out string? service)) query = query.Prepend("service=" + Uri.EscapeDataString(service));
        return new UriBuilder(realm) { Query = string.Join('&', query.Prepend(realm.Query.TrimStart('?'))).TrimStart('&') }.Uri;
    }

    public static string TokenIn(byte[] answer) => JsonParts.Read(answer, "the registry's token", root =>
        (root.Member("token").Text() is { Length: > 0 } token ? token : root.Member("access_token").Text()) is { Length: > 0 } found
            && !found.Any(c => char.IsControl(c) || !char.IsAscii(c))
            ? found
            : throw new ImageException("the registry's server for tokens sent none"));

    [GeneratedRegex("""(?<name>\w+)\s*=\s*(?:"(?<value>[^"]*)"|(?<value>[^\s,]*))""", RegexOptions.NonBacktracking)]
    private static partial Regex Parameter();
}
