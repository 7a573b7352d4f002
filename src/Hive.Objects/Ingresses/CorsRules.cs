namespace Hive.Objects;

/// <summary>The annotations <c>cors-*</c> of an Ingress, with the defaults of ingress-nginx.</summary>
public sealed record CorsRules(
    IReadOnlyList<string> Origins, IReadOnlyList<string> Methods, IReadOnlyList<string> Headers, IReadOnlyList<string> Exposed,
    bool AllowsCredentials, int Seconds)
{
    private const string UsualMethods = "GET,PUT,POST,DELETE,PATCH,OPTIONS";
    private const string UsualHeaders =
        "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization";
    private const int UsualSeconds = 1_728_000;

    /// <summary>The value of <c>Access-Control-Allow-Origin</c> for a caller. Null if its origin is not allowed.</summary>
    public string? Allow(string origin)
    {
        // Browsers send no credentials to a star. The caller's own origin would give them to every site.
        if (Origins.Contains("*")) return "*";
        return Origins.Any(allowed => Matches(allowed, origin)) ? origin : null;
    }

    internal static CorsRules? Of(AnnotationReader reader)
    {
        if (reader.Flag("enable-cors") != true) return null;
        string[] Tokens(string name, string usual) =>
            Split(reader.Checked(name, "names, separated by commas", text => Split(text).All(HeaderText.IsToken)) ?? usual);

        // An invalid origin matches no caller. It must not bring back the default, which allows all.
        string[] origins = Split(reader.Text("cors-allow-origin") is { Length: > 0 } text ? text : "*");
        reader.Checked("cors-allow-origin", "* or origins such as https://example.com", _ => origins.All(IsOrigin));
        return new(
            [.. origins.Where(IsOrigin)],
            Tokens("cors-allow-methods", UsualMethods),
            Tokens("cors-allow-headers", UsualHeaders),
            Tokens("cors-expose-headers", ""),
            reader.Flag("cors-allow-credentials") != false,
            reader.Number("cors-max-age", 0, int.MaxValue) ?? UsualSeconds);
    }

    private static string[] Split(string text) => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static bool IsOrigin(string text) => text is "*" or "null" || text.Split('/') is [[.., ':'], "", [_, ..]];

    /// <summary>A star, as in <c>https://*.example.com</c>, stands for one label.</summary>
    private static bool Matches(string allowed, string origin)
    {
        if (allowed.Split("//*.") is not [var scheme, var parent]) return allowed.Equals(origin, StringComparison.OrdinalIgnoreCase);
        string label = string.Concat(origin.Skip(scheme.Length + "//".Length).TakeWhile(c => char.IsAsciiLetterOrDigit(c) || c == '-'));
        return label.Length > 0 && origin.Equals($"{scheme}//{label}.{parent}", StringComparison.OrdinalIgnoreCase);
    }
}
