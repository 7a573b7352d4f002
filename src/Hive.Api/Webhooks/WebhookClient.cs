using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using Hive.Admission;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Platform.Certificates;
using Hive.Platform.Outside;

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
public sealed class WebhookClient(ProxyRoutes routes, DroneDialer dialer, ApiLimits limits) : IDisposable
{
    /// <summary>Maximum length of an error body that is quoted in messages.</summary>
    private const int QuotedCharacters = 200;

    /// <summary>Each change of a webhook's certificates leaves a client behind. A client without a request has no connection.</summary>
    private const int MostClients = 256;

    private readonly ConcurrentDictionary<WebhookTarget, HttpClient> _clients = new();

    /// <summary>Never throws because of a server. The result contains the error.</summary>
    public async ValueTask<WebhookAnswer> AskAsync(
        WebhookTarget target, ReadOnlyMemory<byte> question, TimeSpan timeout, CancellationToken cancellation)
    {
        string query = string.Create(CultureInfo.InvariantCulture, $"timeout={timeout.TotalSeconds:0}s");
        string path = target.Url.PathAndQuery + (target.Url.Query.Length > 0 ? "&" : "?") + query;
        string shown = $"Post \"{target.Url.GetLeftPart(UriPartial.Authority)}{path}\"";
        using var request = new HttpRequestMessage(HttpMethod.Post, target.Url.GetLeftPart(UriPartial.Authority) + path)
        {
            Content = new ReadOnlyMemoryContent(question),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        request.Headers.Accept.ParseAdd("application/json");
        RequestAccount.LetOthersPass();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        ending.CancelAfter(timeout);
        try
        {
            using HttpResponseMessage answer = await ClientOf(target).SendAsync(request, ending.Token);
            byte[] body = await answer.Content.ReadAsByteArrayAsync(ending.Token);
            if (answer.StatusCode is >= HttpStatusCode.OK and <= HttpStatusCode.PartialContent) return new WebhookAnswer(body);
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

    public void Dispose()
    {
        foreach (HttpClient client in _clients.Values) client.Dispose();
    }

    private HttpClient ClientOf(WebhookTarget target)
    {
        if (_clients.Count > MostClients) _clients.Clear();
        return _clients.GetOrAdd(target with { Url = new Uri(target.Url, "/") }, CreateClient);
    }

    private HttpClient CreateClient(WebhookTarget server)
    {
        var handler = new OutsideHandler(ForeignTrust.OfBundle(server.Authorities.Span));
        handler.Sockets.MaxConnectionsPerServer = limits.WebhookConnections;
        // Do not reuse connections. A server may close one while the next request is being sent, and then it would be unknown
        // whether the server received the request.
        handler.Sockets.PooledConnectionLifetime = TimeSpan.Zero;
        if (server.Service.Length > 0)
        {
            // A redirect also leads only to this Service.
            handler.Sockets.UseProxy = false;
            handler.Sockets.ConnectCallback = (_, cancellation) => ConnectAsync(server, cancellation);
        }
        return new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = limits.WebhookAnswerBytes };
    }

    private async ValueTask<Stream> ConnectAsync(WebhookTarget server, CancellationToken cancellation) =>
        routes.ToServer(server.Namespace, server.Service, server.Url.Port).TryGet(out ProxyRoute? route, out StatusError? refused)
            ? await route.ConnectAsync(dialer, cancellation)
            : throw new IOException(refused.Message);
}
