using System.IO.Compression;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Tunnels;
using Hive.Api.Webhooks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Api.Subresources.Proxy;

/// <summary>Forwards HTTP requests to pods and Services.</summary>
public sealed class ProxySubresource : IDisposable
{
    private const int BufferBytes = 32 * 1024;

    /// <summary>
    /// Number of path segments before the forwarded part:
    /// <c>/api/v1/namespaces/NAMESPACE/pods/NAME/proxy</c>.
    /// </summary>
    private const int OwnSegments = 7;

    private static readonly HttpRequestOptionsKey<ProxyRoute> RouteKey = new("route");

    private readonly ProxyRoutes _routes;
    private readonly RequestReviews _reviews;
    private readonly DroneDialer _dialer;
    private readonly HttpMessageInvoker _client;

    public ProxySubresource(ProxyRoutes routes, RequestReviews reviews, DroneDialer dialer)
    {
        _routes = routes;
        _reviews = reviews;
        _dialer = dialer;
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = ConnectAsync,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15),
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
        };
        // Pods have self-signed certificates, so they are not checked. The connection to the pod is within the cluster.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        _client = new HttpMessageInvoker(handler);
    }

    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        HttpContext http = call.Request.Http;
        string target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        int end = EndOfSegment(target, OwnSegments);
        string own = target[..end], rest = target[end..];
        if (!rest.StartsWith('/') && (HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method)))
        {
            // Redirect to the same path with a slash at the end, so that relative links of the page stay below the proxy path.
            http.Response.StatusCode = StatusCodes.Status301MovedPermanently;
            http.Response.Headers.Location = $"{own}/{rest}";
            return null;
        }
        if (await _reviews.ConnectAsync(call) is { } denied) return denied;
        if (!(await _routes.FindAsync(call)).TryGet(out ProxyRoute? route, out StatusError? error)) return error;
        using HttpRequestMessage request = HttpForwarding.Copy(http,
            new Uri($"{HostOf(route)}{(rest.StartsWith('/') ? rest : "/" + rest)}"));
        request.Options.Set(RouteKey, route);
        try
        {
            using HttpResponseMessage answer = await _client.SendAsync(request, call.Cancellation);
            return await HttpForwarding.PassAsync(
                answer, call.Request, location => Relocate(location, route, own),
                IsPage(answer) ? body => PassPageAsync(body, answer, http, own, call.Cancellation) : null);
        }
        catch (HttpRequestException failed) when (!http.Response.HasStarted)
        {
            return StatusErrors.Unavailable($"error trying to reach service: {(failed.InnerException ?? failed).Message}");
        }
    }

    public void Dispose() => _client.Dispose();

    private static bool IsPage(HttpResponseMessage answer) => answer.StatusCode != System.Net.HttpStatusCode.PartialContent
        && string.Equals(answer.Content.Headers.ContentType?.MediaType, "text/html", StringComparison.OrdinalIgnoreCase)
        && string.Join(',', answer.Content.Headers.ContentEncoding) is "" or "gzip" or "deflate" or "br";

    private static async Task PassPageAsync(
        Stream body, HttpResponseMessage answer, HttpContext http, string own, CancellationToken cancellation)
    {
        // Rewriting changes the length, and the page is sent without compression.
        http.Response.Headers.ContentLength = null;
        http.Response.Headers.Remove("Content-Encoding");
        await http.Response.StartAsync(cancellation);
        if (HttpMethods.IsHead(http.Request.Method)) return;
        await using Stream page = answer.Content.Headers.ContentEncoding.FirstOrDefault() switch
        {
            "gzip" => new GZipStream(body, CompressionMode.Decompress),
            "deflate" => new ZLibStream(body, CompressionMode.Decompress),
            "br" => new BrotliStream(body, CompressionMode.Decompress),
            _ => body,
        };
        var links = new PageLinks(link => Relocate(link, http.Request, own));
        byte[] buffer = new byte[BufferBytes];
        while (await page.ReadAsync(buffer, cancellation) is > 0 and var read)
        {
            links.Write(buffer.AsSpan(0, read), http.Response.BodyWriter);
            await http.Response.BodyWriter.FlushAsync(cancellation);
        }
        links.Complete(http.Response.BodyWriter);
    }

    /// <summary>
    /// Converts links to the pod's root, with or without the requested host, so that they stay
    /// below the proxy path. Other links do not change.
    /// </summary>
    private static string Relocate(string link, HttpRequest request, string own)
    {
        string host = $"{request.Scheme}://{request.Host.Value}/";
        string path = link.StartsWith(host, StringComparison.OrdinalIgnoreCase) ? link[(host.Length - 1)..] : link;
        bool isRooted = path.StartsWith('/') && !path.StartsWith("//", StringComparison.Ordinal);
        return isRooted && !path.StartsWith(own, StringComparison.Ordinal) ? own + path : link;
    }

    /// <summary>Converts redirections within the pod, so that they stay below the proxy path.</summary>
    private static string Relocate(Uri location, ProxyRoute route, string own)
    {
        string text = location.OriginalString;
        if (text.StartsWith('/') && !text.StartsWith("//", StringComparison.Ordinal)) return own + text;
        return location.IsAbsoluteUri && location.Host == route.Address && location.Port == route.Port ? own + location.PathAndQuery : text;
    }

    /// <summary>
    /// A host name that identifies the pod, so that two pods never share a pooled connection.
    /// </summary>
    private static string HostOf(ProxyRoute route)
    {
        string name = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(
            System.Text.Encoding.UTF8.GetBytes($"{route.Namespace}/{route.Pod}/{route.Address}")))[..32];
        return $"{route.Scheme}://{name}.pod:{route.Port}";
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        bool known = context.InitialRequestMessage.Options.TryGetValue(RouteKey, out ProxyRoute? route);
        Invariant.Check(known && route is not null);
        return await route.ConnectAsync(_dialer, cancellation);
    }

    private static int EndOfSegment(string path, int count)
    {
        int query = path.IndexOf('?', StringComparison.Ordinal), limit = query < 0 ? path.Length : query, at = 0;
        for (int i = 0; i < count && at < limit; i++)
        {
            int next = path.IndexOf('/', at + 1);
            at = next < 0 || next > limit ? limit : next;
        }
        return at;
    }
}
