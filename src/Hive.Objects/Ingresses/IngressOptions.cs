using System.Collections.Immutable;
using System.Net;

namespace Hive.Objects;

/// <summary>The meaning of an Ingress's annotations. <see cref="IngressAnnotations"/> reads it.</summary>
public sealed record IngressOptions
{
    public static IngressOptions Plain { get; } = new();

    /// <summary>Why the routes are not served. Empty if they are.</summary>
    public ImmutableArray<string> Refusals { get; init; } = [];

    /// <summary>Annotations of ingress controllers that have no effect and protect nothing.</summary>
    public ImmutableArray<string> Ignored { get; init; } = [];

    /// <summary>True if the Ingress only asks for a share of another Ingress's requests.</summary>
    public bool IsCanary { get; init; }

    /// <summary>If there are any, only callers in these ranges are admitted.</summary>
    public ImmutableArray<IPNetwork> Allowed { get; init; } = [];

    public ImmutableArray<IPNetwork> Denied { get; init; } = [];

    public BasicAuth? Passwords { get; init; }

    public ExternalAuth? External { get; init; }

    /// <summary>True if one of source range, password and external authentication is enough.</summary>
    public bool SatisfiesAny { get; init; }

    /// <summary>True if requests without TLS are redirected when the host has a certificate.</summary>
    public bool RedirectsToHttps { get; init; } = true;

    /// <summary>True if they are also redirected when it has none.</summary>
    public bool ForcesHttps { get; init; }

    /// <summary>The answer to all requests, in place of a pod's.</summary>
    public (int Code, RequestTemplate Location)? Redirect { get; init; }

    /// <summary>The path to which a request for <c>/</c> is redirected.</summary>
    public string? AppRoot { get; init; }

    public bool UsesPatterns { get; init; }

    public RequestTemplate? Rewrite { get; init; }

    /// <summary>The value of <c>X-Forwarded-Prefix</c> for rewritten requests.</summary>
    public RequestTemplate? ForwardedPrefix { get; init; }

    /// <summary>The value of <c>Host</c> for the pod, in place of the caller's.</summary>
    public RequestTemplate? BackendHost { get; init; }

    /// <summary>Null: the <c>appProtocol</c> of the Service's port decides.</summary>
    public (bool IsTls, bool IsHttp2)? BackendProtocol { get; init; }

    /// <summary>Null: no limit.</summary>
    public long? BodyBytes { get; init; }

    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a request may move no data in either direction.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(100);

    /// <summary>True if <see cref="IdleTimeout"/> does not apply to upgraded connections, gRPC and event streams.</summary>
    public bool KeepsQuietStreams { get; init; } = true;

    public AffinityCookie? Affinity { get; init; }

    public CorsRules? Cors { get; init; }

    public CallerLimits? Limits { get; init; }

    /// <summary>True if some callers must not reach the pods.</summary>
    public bool IsGuarded =>
        !Refusals.IsEmpty || !Allowed.IsEmpty || !Denied.IsEmpty || Passwords is not null || External is not null || Limits is not null;

    /// <summary>The text that tells the author why the routes are not served. Null if they are.</summary>
    public string? RefusalText => Refusals.IsEmpty ? null : $"The routes of this Ingress answer 503: {string.Join("; ", Refusals)}";

    /// <summary>The text that names the annotations without effect. Null if there are none.</summary>
    public string? IgnoredText => Ignored.IsEmpty ? null : $"These annotations have no effect in Hive: {string.Join(", ", Ignored)}";
}

/// <summary>HTTP basic authentication with the hashes of a Secret in the namespace of the Ingress.</summary>
/// <param name="IsMap">True if each key of the Secret is a user. Otherwise its key <c>auth</c> is a password file.</param>
public sealed record BasicAuth(string Secret, bool IsMap, string Realm);

/// <summary>A server that decides about each request by the status of its answer.</summary>
/// <param name="Origin">Scheme, host and port. The host may contain <c>$host</c>.</param>
/// <param name="Target">Path and query.</param>
public sealed record ExternalAuth(RequestTemplate Origin, RequestTemplate Target)
{
    public string Method { get; init; } = "GET";

    /// <summary>Where a caller is sent if the server answers 401.</summary>
    public RequestTemplate? SignIn { get; init; }

    /// <summary>The value of <c>X-Auth-Request-Redirect</c>, in place of the request's target.</summary>
    public RequestTemplate? RequestRedirect { get; init; }

    /// <summary>Headers of the server's answer that the pod gets.</summary>
    public ImmutableArray<string> ResponseHeaders { get; init; } = [];

    /// <summary>True if the caller gets the server's cookies also with an error.</summary>
    public bool AlwaysSetsCookie { get; init; }
}
