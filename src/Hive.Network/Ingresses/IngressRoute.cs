using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Hive.Network.Services;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>
/// The protocol between the proxy and the pods of a Service, as set by the port's
/// <c>appProtocol</c>.
/// </summary>
public enum BackendProtocol
{
    Http,

    /// <summary>HTTP/2 without TLS, as used by gRPC servers.</summary>
    Http2,

    /// <summary>
    /// TLS. The pod's certificate is not checked, because no authority issues certificates for
    /// pods.
    /// </summary>
    Https,

    /// <summary>HTTP/2 with TLS. The certificate is not checked either.</summary>
    Https2,
}

/// <summary>The target of requests.</summary>
/// <param name="Service"><c>namespace/name:port</c>, for messages.</param>
/// <param name="Problem">Why no backend can answer. Empty if <paramref name="Backends"/> has one.</param>
public sealed record IngressTarget(string Service, BackendProtocol Protocol, ImmutableArray<Backend> Backends, string Problem)
{
    /// <summary>True if the Service or its port does not exist, or may not be used.</summary>
    internal bool IsInvalid { get; init; }

    /// <summary>Host and port of the server of an ExternalName Service. Null if the target has pods.</summary>
    internal string? External { get; init; }

    internal string ServiceUid { get; init; } = "";

    /// <summary>The cookie that the Service itself asks for, or null.</summary>
    internal AffinityCookie? Affinity { get; init; }

    /// <summary>Counts the requests, which go to the pods in turn. A table hands it on to the next one.</summary>
    internal StrongBox<uint> Turn { get; init; } = new();

    /// <summary>Scheme, address and port of each backend.</summary>
    internal string[] Origins => field ??= External is not null
        ? [$"{Scheme}://{External}"]
        : [.. Backends.Select(pod => $"{Scheme}://{new System.Net.IPEndPoint(pod.Address, pod.Port)}")];

    /// <summary>The cookie's value for each of the <see cref="Origins"/>.</summary>
    internal string[] AffinityKeys => field ??= [.. Origins.Select(origin => CookieAffinity.KeyOf(ServiceUid, origin))];

    private string Scheme => Protocol is BackendProtocol.Https or BackendProtocol.Https2 ? "https" : "http";
}

/// <summary>One path of a host.</summary>
/// <param name="Path">In the form of <see cref="PathPattern.BytesOf"/>. A prefix has no slash at the end.</param>
/// <param name="IsDefault">True if it is used only when no other route matches.</param>
/// <param name="ToHttps">True if requests without TLS are redirected to the same address with TLS.</param>
public sealed record IngressRoute(string Path, bool IsExact, bool IsDefault, bool ToHttps, IngressTarget Target)
{
    /// <summary>The namespace of the Ingress.</summary>
    public string Namespace { get; init; } = "";

    /// <summary>The name of the Ingress.</summary>
    public string Ingress { get; init; } = "";

    /// <summary>The name of the backend. Empty if it is no Service.</summary>
    public string Service { get; init; } = "";

    /// <summary>The host of the rule. It may be empty or a wildcard.</summary>
    public string Host { get; init; } = "";

    /// <summary>The address of its private Gateway. Empty if it is served at the shared addresses.</summary>
    public string Entrance { get; init; } = "";

    public IngressOptions Options { get; init; } = IngressOptions.Plain;

    internal Time? CreatedAt { get; init; }

    /// <summary>Null for a route of an Ingress.</summary>
    internal GatewayEntry? Gateway { get; init; }

    internal AffinityCookie? Affinity => Options.Affinity ?? Target.Affinity;

    /// <summary>Null unless the path is a regular expression.</summary>
    public Regex? Pattern { get; init; }

    /// <summary>If set, the Ingress was not parsed, and the route matches all paths with this start.</summary>
    internal string? ClosedStart { get; init; }

    /// <summary>True if the route is protected, and ingress-nginx would match it with every path that begins like its own.</summary>
    internal bool GuardsLongerNames { get; init; }

    /// <summary>The pods of the external authentication. Null unless its address names a Service.</summary>
    public IngressTarget? AuthService { get; init; }

    /// <summary>Null if the pod gets the caller's path.</summary>
    public RequestTemplate? Rewrite => Pattern is not null && Options.Rewrite?.Source != Path ? Options.Rewrite : null;

    /// <summary>
    /// A prefix matches whole path elements: <c>/a</c> matches <c>/a/b</c>, but not <c>/ab</c>.
    /// </summary>
    /// <exception cref="RegexMatchTimeoutException">The pattern takes too long.</exception>
    public bool Matches(string path) => Pattern?.IsMatch(path)
        ?? (ClosedStart is not null ? path.StartsWith(ClosedStart, StringComparison.OrdinalIgnoreCase)
        : IsExact ? path == Path : path.StartsWith(Path, StringComparison.Ordinal)
            && (path.Length == Path.Length || path[Path.Length] == '/'));
}

/// <summary>A Secret with a certificate, and its host. An empty host is the default for all others.</summary>
public sealed record IngressSecret(string Host, string Namespace, string Name);

/// <summary>A host, as a caller asks for it at one address.</summary>
/// <param name="Entrance">The address of a private Gateway. Empty for all other addresses.</param>
internal readonly record struct HostAt(string Host, string Entrance = "");
