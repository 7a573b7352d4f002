using System.Collections.Immutable;
using System.Net;
using static Hive.Objects.IngressLimits;

namespace Hive.Objects;

/// <summary>Reads the annotations of an Ingress with the meaning that they have in ingress-nginx.</summary>
public static class IngressAnnotations
{
    public static IngressOptions Read(Ingress ingress)
    {
        var reader = new AnnotationReader(ingress.Metadata.Annotations);
        RequestTemplate? rewrite = reader.Template("rewrite-target");
        var options = new IngressOptions
        {
            IsCanary = reader.Flag("canary") == true,
            Allowed = Allowed(reader),
            Denied = reader.Ranges("denylist-source-range"),
            Passwords = AuthAnnotations.Basic(reader, ingress),
            External = AuthAnnotations.External(reader, ingress),
            SatisfiesAny = reader.Text("satisfy") == "any",
            RedirectsToHttps = (reader.Flag("ssl-redirect") != false) & (reader.Flag("hive.io/ssl-redirect") != false),
            ForcesHttps = ForcesHttps(reader),
            Redirect = Redirect(reader),
            AppRoot = AppRoot(reader),
            UsesPatterns = reader.Flag("use-regex") == true || (rewrite is not null && PathsOf(ingress).Any(p => p != rewrite.Source)),
            Rewrite = rewrite,
            ForwardedPrefix = reader.Template("x-forwarded-prefix"),
            BackendHost = reader.Template("upstream-vhost"),
            BackendProtocol = BackendProtocol(reader),
            BodyBytes = reader.Size("proxy-body-size") is > 0 and var bytes ? bytes : null,
            ConnectTimeout = reader.Seconds("proxy-connect-timeout") ?? IngressOptions.Plain.ConnectTimeout,
            IdleTimeout = IdleTimeout(reader),
            KeepsQuietStreams = reader.Text("proxy-read-timeout") is null or "",
            Affinity = AffinityCookie.Of(reader),
            Cors = CorsRules.Of(reader),
            Limits = CallerLimits.Of(reader),
        };
        if (options.IsCanary) reader.Refuse("canary", "is not supported, so all requests go to the main Ingress");
        foreach (string path in options.UsesPatterns ? PathsOf(ingress).Where(path => PathPattern.TryRead(path) is null) : [])
        {
            reader.Refusals.Add($"the path {path} must be a regular expression without named groups and POSIX classes");
        }
        foreach ((string key, string value) in reader.Unread)
        {
            AnnotationKind kind = ForeignAnnotations.KindOf(key, value.Trim());
            if (kind == AnnotationKind.Harmless) reader.Ignored.Add(key);
            if (kind == AnnotationKind.Protection)
            {
                reader.Refuse(key, "may ask for protection that Hive does not give. Remove it, or use the class of its controller");
            }
        }
        return options with { Refusals = [.. reader.Refusals], Ignored = [.. reader.Ignored] };
    }

    internal static ImmutableArray<IPNetwork> Allowed(AnnotationReader reader)
    {
        var older = reader.Ranges("whitelist-source-range");
        return reader.Ranges("allowlist-source-range") is { IsEmpty: false } ranges ? ranges : older;
    }

    /// <summary>Traefik's usual entry points and its demand for TLS count too, because k3s users have them on most Ingresses.</summary>
    private static bool ForcesHttps(AnnotationReader reader)
    {
        const string EntryPoints = ForeignAnnotations.Traefik + "router.entrypoints";
        string[] points =
            reader.Text(EntryPoints)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
        if (points.Length > 0 && !points.Any(point => point is "web" or "websecure"))
        {
            reader.Refuse(EntryPoints, "names neither web nor websecure, and Hive has no other entry points");
        }
        return (reader.Flag("force-ssl-redirect") == true) | (reader.Flag(ForeignAnnotations.Traefik + "router.tls") == true)
            | (reader.Flag("kubernetes.io/ingress.allow-http") == false) | (points.Contains("websecure") && !points.Contains("web"));
    }

    private static (int, RequestTemplate)? Redirect(AnnotationReader reader)
    {
        (int, RequestTemplate)? Of(string name, int usual, int highest) =>
            reader.Template(name) is { } location ? (reader.Number(name + "-code", 300, highest) ?? usual, location) : null;

        return Of("temporal-redirect", 302, 307) ?? Of("permanent-redirect", 301, 308);
    }

    private static string? AppRoot(AnnotationReader reader)
    {
        if (reader.Text("app-root") is not { Length: > 0 } root) return null;
        if (root is ['/', _, ..] && root.All(c => c is > ' ' and <= '~')) return root;
        reader.Ignored.Add($"{AnnotationReader.Prefix}app-root (must be a path such as /app)");
        return null;
    }

    private static (bool, bool)? BackendProtocol(AnnotationReader reader)
    {
        switch (reader.Text("backend-protocol")?.ToUpperInvariant())
        {
            case null or "": return null;
            case "HTTP": return (false, false);
            case "HTTPS": return (true, false);
            case "GRPC": return (false, true);
            case "GRPCS": return (true, true);
            default:
                reader.Refuse("backend-protocol", "must be HTTP, HTTPS, GRPC or GRPCS");
                return null;
        }
    }

    /// <summary>One timer covers both directions, so the longer time holds.</summary>
    private static TimeSpan IdleTimeout(AnnotationReader reader)
    {
        TimeSpan read = reader.Seconds("proxy-read-timeout") ?? IngressOptions.Plain.IdleTimeout;
        return reader.Seconds("proxy-send-timeout") is { } send && send > read ? send : read;
    }
}
