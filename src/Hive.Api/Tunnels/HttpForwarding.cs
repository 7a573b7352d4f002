using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Platform;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Api.Tunnels;

/// <summary>
/// Forwards a request to another HTTP server, and returns its response. The caller's credentials
/// are not forwarded, because they are meant for this queen.
/// </summary>
internal static class HttpForwarding
{
    private const int BufferBytes = 32 * 1024;

    /// <summary>Headers that are not forwarded, because they concern one connection or the caller.</summary>
    private static readonly HashSet<string> Kept = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Keep-Alive", "Proxy-Authenticate", "Proxy-Authorization", "Proxy-Connection", "TE", "Trailer", "Transfer-Encoding", "Upgrade", "Authorization", "Host",
    };

    /// <summary>
    /// Prefixes of headers that identify the user to other servers. Only this queen may set them.
    /// </summary>
    private static readonly string[] KeptPrefixes = ["Impersonate-", "X-Remote-"];

    /// <summary>Copies a request for another address.</summary>
    public static HttpRequestMessage Copy(HttpContext http, Uri to)
    {
        HttpRequest from = http.Request;
        var request = new HttpRequestMessage(new HttpMethod(from.Method), to);
        if (http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true) request.Content = new StreamContent(from.Body);
        foreach ((string name, Microsoft.Extensions.Primitives.StringValues values) in from.Headers)
        {
            if (Kept.Contains(name) || KeptPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))) continue;
            if (!request.Headers.TryAddWithoutValidation(name, values.AsEnumerable()))
            {
                request.Content?.Headers.TryAddWithoutValidation(name, values.AsEnumerable());
            }
        }
        request.Headers.Host = from.Host.Value;
        request.Headers.TryAddWithoutValidation("X-Forwarded-For", http.Connection.RemoteIpAddress?.ToString());
        request.Headers.TryAddWithoutValidation("X-Forwarded-Host", from.Host.Value);
        request.Headers.TryAddWithoutValidation("X-Forwarded-Proto", from.Scheme);
        request.Headers.TryAddWithoutValidation("X-Forwarded-Uri", from.Path.Value);
        if (!DroneTunnel.IsAskedFor(http)) return request;
        request.Headers.Connection.Add("Upgrade");
        request.Headers.TryAddWithoutValidation("Upgrade", from.Headers.Upgrade.ToString());
        return request;
    }

    /// <summary>Forwards a response while it arrives. It may be endless or switch protocols.</summary>
    /// <param name="relocate">Converts the address of a redirection for the client.</param>
    /// <param name="write">Writes the body in another form. Null: forward it unchanged.</param>
    public static async ValueTask<StatusError?> PassAsync(
        HttpResponseMessage answer, ApiRequest request, Func<Uri, string> relocate, Func<Stream, Task>? write = null)
    {
        HttpContext http = request.Http;
        bool switches = answer.StatusCode == System.Net.HttpStatusCode.SwitchingProtocols;
        if ((switches || request.Access?.Verb == "watch") && !request.TryBecomeStream()) return StatusErrors.Overloaded;
        request.EndWhenRevoked();
        http.Response.StatusCode = (int)answer.StatusCode;
        foreach ((string name, IEnumerable<string> values) in answer.Headers.Concat(answer.Content.Headers))
        {
            if (!Kept.Contains(name) || (switches && name == "Upgrade")) http.Response.Headers[name] = values.ToArray();
        }
        if (answer.Headers.Location is { } location) http.Response.Headers.Location = relocate(location);
        await using Stream body = await answer.Content.ReadAsStreamAsync(request.Cancellation);
        if (switches)
        {
            await using Stream client = await http.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
            await StreamPair.CarryAsync(client, body, request.Cancellation);
            return null;
        }
        if (write is not null)
        {
            await write(body);
            return null;
        }
        await http.Response.StartAsync(request.Cancellation);
        if (!HttpMethods.IsHead(http.Request.Method)) await body.CopyToAsync(http.Response.Body, BufferBytes, request.Cancellation);
        return null;
    }
}
