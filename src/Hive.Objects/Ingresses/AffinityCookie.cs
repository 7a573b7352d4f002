namespace Hive.Objects;

/// <summary>The cookie that keeps a client on one pod.</summary>
public sealed record AffinityCookie(string Name)
{
    private const string OfTraefik = ForeignAnnotations.Traefik + "service.sticky.cookie";
    private static readonly string[] SameSiteValues = ["None", "Lax", "Strict"];

    /// <summary>Null: the path of the route.</summary>
    public string? Path { get; init; }

    public string? Domain { get; init; }

    public string? SameSite { get; init; }

    /// <summary>Null: until the browser closes.</summary>
    public int? Seconds { get; init; }

    /// <summary>True if the cookie is marked as secure also in an answer without TLS.</summary>
    public bool IsSecure { get; init; }

    /// <summary>Reads Traefik's annotations of a Service. Returns null if they ask for no cookie.</summary>
    public static AffinityCookie? Of(Service service)
    {
        var reader = new AnnotationReader(service.Metadata.Annotations);
        if (reader.Flag(OfTraefik) != true) return null;
        AffinityCookie cookie = Read(reader, OfTraefik + ".", usualName: "hive-" + service.Name);
        return cookie with { Path = cookie.Path ?? "/", Seconds = reader.Number(OfTraefik + ".maxage", 1, int.MaxValue) };
    }

    internal static AffinityCookie? Of(AnnotationReader reader)
    {
        if (reader.Checked("affinity", "cookie", text => text == "cookie") is null) return null;
        reader.Checked("affinity-mode", "persistent", text => text == "persistent");
        int? age = reader.Number("session-cookie-max-age", 1, int.MaxValue);
        int? expiry = reader.Number("session-cookie-expires", 1, int.MaxValue);
        return Read(reader, "session-cookie-", usualName: "INGRESSCOOKIE") with { Seconds = age ?? expiry };
    }

    private static AffinityCookie Read(AnnotationReader reader, string prefix, string usualName) =>
        new(reader.Checked(prefix + "name", "the name of a cookie", HeaderText.IsToken) ?? usualName)
        {
            Path = reader.Checked(prefix + "path", "a path", text => text[0] == '/' && text.All(c => c is > ' ' and <= '~' and not ';')),
            Domain = reader.Checked(prefix + "domain", "a domain", HeaderText.IsToken),
            SameSite = reader.Checked(
                prefix + "samesite", "None, Lax or Strict", text => SameSiteValues.Contains(text, StringComparer.OrdinalIgnoreCase)),
            IsSecure = reader.Flag(prefix + "secure") == true,
        };
}
