using System.Collections.Frozen;
using System.Globalization;
using System.Net.Http.Headers;
using Hive.Objects;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Yarp.ReverseProxy.Forwarder;

namespace Hive.Network.Ingresses;

/// <summary>
/// Builds the request for a pod. Adds headers that tell the pod the client's address and protocol.
/// Replaces any such headers from the client, because they could be forged.
/// </summary>
/// <param name="target">Path and query for the pod.</param>
internal sealed class ForwardedHeaders(IngressRequest request, IngressRoute route, string target) : HttpTransformer
{
    public const string ServerName = "Hive";

    private static readonly UriCreationOptions Unchanged = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <summary>All that <see cref="Describe"/> sets, and two more. CGI programs would take Proxy for their variable HTTP_PROXY.</summary>
    private static readonly FrozenSet<string> OfCaller = FrozenSet.Create(StringComparer.OrdinalIgnoreCase, "Forwarded", "Proxy",
        "X-Forwarded-For", "X-Real-IP", "X-Forwarded-Host", "X-Forwarded-Port", "X-Forwarded-Proto", "X-Forwarded-Scheme", "X-Scheme");

    /// <summary>YARP drops these, although they are meant for the other end.</summary>
    private static readonly string[] DroppedAnswers = ["Strict-Transport-Security", "Alt-Svc"];
    private const string DroppedRequest = "Upgrade-Insecure-Requests";

    /// <summary>After these upgrades, the caller could send further requests that no route has checked.</summary>
    private static readonly string[] TunnelsOfHttp = ["h2c", "h2", "HTTP", "TLS"];

    private string _origin = "";

    /// <summary>Further headers that replace the client's. One without a value is removed.</summary>
    public List<(string Name, StringValues Value)> Replaced { get; } = [];

    /// <summary>An address whose path and query .NET neither decodes nor encodes.</summary>
    public static Uri AddressOf(string origin, string target) => new(origin + target, in Unchanged);

    public static bool DescribesCaller(string header) => OfCaller.Contains(header.Replace('_', '-'));

    /// <summary>Sets the headers that describe the caller.</summary>
    public static void Describe(IngressRequest request, HttpRequestMessage message)
    {
        string caller = request.Caller.ToString();
        HttpRequestHeaders headers = message.Headers;
        List<string>? forged = null;
        foreach (var header in headers.NonValidated)
        {
            if (DescribesCaller(header.Key)) (forged ??= []).Add(header.Key);
        }
        forged?.ForEach(name => headers.Remove(name));
        headers.TryAddWithoutValidation("X-Forwarded-For", caller);
        headers.TryAddWithoutValidation("X-Real-IP", caller);
        headers.TryAddWithoutValidation("X-Forwarded-Host", request.HostAndPort);
        headers.TryAddWithoutValidation("X-Forwarded-Port", request.Port.ToString(CultureInfo.InvariantCulture));
        headers.TryAddWithoutValidation("X-Forwarded-Proto", request.Scheme);
        headers.TryAddWithoutValidation("X-Forwarded-Scheme", request.Scheme);
        headers.TryAddWithoutValidation("X-Scheme", request.Scheme);
    }

    /// <summary>Also removes spellings with underscores, which many frameworks take for the same header.</summary>
    public static void Set(HttpRequestMessage message, string name, StringValues value)
    {
        List<string>? spellings = null;
        foreach (var header in message.Headers.NonValidated)
        {
            if (header.Key.Length == name.Length
                && header.Key.Replace('_', '-').Equals(name.Replace('_', '-'), StringComparison.OrdinalIgnoreCase))
            {
                (spellings ??= []).Add(header.Key);
            }
        }
        spellings?.ForEach(spelling => message.Headers.Remove(spelling));
        if (value.Count > 0) message.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)value);
    }

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        proxyRequest.RequestUri = AddressOf(destinationPrefix, target);
        _origin = destinationPrefix;
        if (httpContext.Request.Headers.Upgrade.Count > 0) PassUpgrade(httpContext, proxyRequest);
        PodClient.SetConnectTimeout(proxyRequest, route.Options.ConnectTimeout);
        if (httpContext.Request.Headers.TryGetValue(DroppedRequest, out StringValues dropped)) Set(proxyRequest, DroppedRequest, dropped);
        string host = route.Options.BackendHost is { } other ? request.Expand(other, route.Pattern) : request.HostAndPort;
        proxyRequest.Headers.Remove("Host");
        if (host.Length > 0) proxyRequest.Headers.TryAddWithoutValidation("Host", host);
        Describe(request, proxyRequest);
        if (route.Rewrite is not null && route.Options.ForwardedPrefix is { } prefix)
        {
            Set(proxyRequest, "X-Forwarded-Prefix", request.Expand(prefix, route.Pattern));
        }
        foreach ((string name, StringValues value) in Replaced) Set(proxyRequest, name, value);
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        if (proxyResponse is null) return false;
        HttpResponse response = httpContext.Response;
        foreach (string name in DroppedAnswers)
        {
            if (proxyResponse.Headers.NonValidated.TryGetValues(name, out var values)) response.Headers[name] = values.ToArray();
        }
        await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        if (response.Headers.Server.Count == 0) response.Headers.Server = ServerName;
        if (route.Affinity is not null) CookieAffinity.Remember(httpContext, route, _origin, request.IsHttps);
        if (route.Gateway is { } entry)
        {
            foreach (HeaderEdit edit in entry.Rule.ResponseHeaders) GatewayFilters.Apply(edit, response.Headers);
        }
        if (response.StatusCode is StatusCodes.Status204NoContent or StatusCodes.Status205ResetContent)
        {
            // Kestrel would answer 500 to a body here, although the pod has done its work.
            response.ContentLength = null;
            return false;
        }
        if (!QuietStreams.MayPause(httpContext, proxyResponse)) return true;
        return await QuietStreams.BeginAsync(httpContext, proxyResponse.Content, route.Options.KeepsQuietStreams, cancellationToken);
    }

    /// <summary>YARP asks only for WebSocket and SPDY, but it joins the connections after each answer 101.</summary>
    private static void PassUpgrade(HttpContext context, HttpRequestMessage message)
    {
        if (context.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true }) return;
        string protocols = context.Request.Headers.Upgrade.ToString();
        bool isAddedLater = protocols.Equals("websocket", StringComparison.OrdinalIgnoreCase)
            || protocols.StartsWith("SPDY/", StringComparison.OrdinalIgnoreCase);
        if (isAddedLater || message.Version.Major > 1) return;
        if (protocols.Split(',', '/', ' ', '\t', ';').Intersect(TunnelsOfHttp, StringComparer.OrdinalIgnoreCase).Any()) return;
        message.Headers.TryAddWithoutValidation("Connection", "Upgrade");
        message.Headers.TryAddWithoutValidation("Upgrade", protocols);
    }
}
