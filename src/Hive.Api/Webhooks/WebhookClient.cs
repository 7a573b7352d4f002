using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Security.Cryptography;
using Hive.Admission;
using Hive.Api.Drones;
using Hive.Api.Fairness;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Api.Subresources.Proxy;
using Hive.Objects;
using Hive.Platform.Certificates;

namespace Hive.Api.Webhooks;

/// <summary>The server of a webhook: a URL, or a port of a Service.</summary>
/// <param name="Namespace">The Service's namespace. Empty for a URL.</param>
public sealed record WebhookTarget(Uri Url, string Namespace, string Service, Bytes Authorities)
{
    public static WebhookTarget Of(WebhookClientConfig client) =>
        client.Service is { } service
            ? Of(service.Namespace, service.Name, service.Port, service.Path, client.CaBundle)
            : new WebhookTarget(new Uri(client.Url!), "", "", client.CaBundle);

    public static WebhookTarget Of(ConversionClientConfig client) =>
        client.Service is { } service
            ? Of(service.Namespace, service.Name, service.Port, service.Path, client.CaBundle)
            : new WebhookTarget(new Uri(client.Url!), "", "", client.CaBundle);

    private static WebhookTarget Of(string @namespace, string name, int? port, string? path, Bytes authorities) =>
        new(new Uri(string.Create(CultureInfo.InvariantCulture, $"https://{name}.{@namespace}.svc:{port ?? 443}/{path?.TrimStart('/')}")),
            @namespace, name, authorities);
}

/// <summary>
/// Sends requests to webhooks. Each server is checked with the certificates in its configuration.
/// Each request has its own connection, with a maximum number for each server. A Service is reached
/// through the drone of its pod, because a queen need not be part of the pods' network.
/// </summary>
public sealed class WebhookClient : IDisposable
{
    /// <summary>Maximum length of an error body that is quoted in messages.</summary>
    private const int QuotedCharacters = 200;

    private static readonly HttpRequestOptionsKey<WebhookTarget> TargetKey = new("target");

    private readonly ObjectStorage _storage;
    private readonly ProxyRoutes _routes;
    private readonly DroneDialer _dialer;
    private readonly HttpClient _client;

    public WebhookClient(ObjectStorage storage, ProxyRoutes routes, DroneDialer dialer, ApiLimits limits)
    {
        (_storage, _routes, _dialer) = (storage, routes, dialer);
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = ConnectAsync,
            MaxConnectionsPerServer = limits.WebhookConnections,
            // Do not reuse connections. A server may close one while the next request is being sent, and then it would be unknown
            // whether the server received the request.
            PooledConnectionLifetime = TimeSpan.Zero,
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
        };
        _client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = limits.WebhookAnswerBytes };
    }

    /// <summary>Never throws because of a server. The result contains the error.</summary>
    public async ValueTask<WebhookAnswer> AskAsync(
        WebhookTarget target, ReadOnlyMemory<byte> question, TimeSpan timeout, CancellationToken cancellation)
    {
        string query = string.Create(CultureInfo.InvariantCulture, $"timeout={timeout.TotalSeconds:0}s");
        string path = target.Url.PathAndQuery + (target.Url.Query.Length > 0 ? "&" : "?") + query;
        string shown = $"Post \"{target.Url.GetLeftPart(UriPartial.Authority)}{path}\"";
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{PoolOf(target)}{path}")
        {
            Content = new ReadOnlyMemoryContent(question),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        request.Headers.Accept.ParseAdd("application/json");
        request.Headers.Host = target.Url.Authority;
        request.Options.Set(TargetKey, target);
        RequestAccount.LetOthersPass();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        ending.CancelAfter(timeout);
        try
        {
            using HttpResponseMessage answer = await _client.SendAsync(request, ending.Token);
            byte[] body = await answer.Content.ReadAsByteArrayAsync(ending.Token);
            if (answer.StatusCode == HttpStatusCode.OK) return new WebhookAnswer(body);
            string text = System.Text.Encoding.UTF8.GetString(body).Trim();
            return new WebhookAnswer(default,
                $"{shown}: the server answered {(int)answer.StatusCode}{(text.Length == 0 ? "" : $": {text[..Math.Min(text.Length, QuotedCharacters)]}")}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new WebhookAnswer(default, $"{shown}: context deadline exceeded");
        }
        catch (Exception failed) when (failed is HttpRequestException or IOException)
        {
            Exception cause = failed.InnerException ?? failed;
            return new WebhookAnswer(default,
                $"{shown}: {(cause is AuthenticationException ? "tls: failed to verify certificate: " : "")}{cause.Message}");
        }
    }

    public void Dispose() => _client.Dispose();

    /// <summary>
    /// A host name that identifies the server and its trusted certificates, so that connections are
    /// not shared between configurations that differ in either.
    /// </summary>
    private static string PoolOf(WebhookTarget target)
    {
        byte[] identity = [.. System.Text.Encoding.UTF8.GetBytes($"{target.Namespace}/{target.Service}/{target.Url.Authority}/"),
            .. target.Authorities.Span];
        return Convert.ToHexStringLower(SHA256.HashData(identity))[..48] + ".webhook";
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        bool known = context.InitialRequestMessage.Options.TryGetValue(TargetKey, out WebhookTarget? target);
        Invariant.Check(known && target is not null);
        var route = new ProxyRoute("https", null, "", "", target.Url.Host, target.Url.Port);
        if (target.Service.Length > 0)
        {
            var service = new ProxyName("https", target.Service, target.Url.Port.ToString(CultureInfo.InvariantCulture));
            if (!_routes.ToService(_storage.Local, target.Namespace, service, target.Service).TryGet(out route, out StatusError? refused))
            {
                throw new IOException(refused.Message);
            }
        }
        return await SecureStreams.CallOutsideAsync(await route.ConnectAsync(_dialer, cancellation), target.Url.Host,
            target.Authorities.Memory, cancellation);
    }
}
