using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Text;
using Hive.Drone.Contracts;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>Sends the HTTP request of a probe or hook, with the kubelet's headers and its rules for redirects.</summary>
internal sealed class HttpProbe : IDisposable
{
    private const int MaxRequests = 10, LongestMessage = 10 << 10, LongestBody = 512;

    [SuppressMessage("Security", "CA5359", Justification = "As in Kubernetes, a probe checks that the program answers, not who it is.")]
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        ConnectCallback = Dialing.ConnectAsync,
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        PooledConnectionLifetime = TimeSpan.Zero,
        SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, _, _, _) => true },
    })
    { Timeout = Timeout.InfiniteTimeSpan };

    /// <param name="isHook">True for a lifecycle hook, which succeeds with any status.</param>
    public async Task<OrderOutcome> GetAsync(
        Uri address, IReadOnlyList<HTTPHeader> headers, bool isHook, TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        try
        {
            return await FollowAsync(address, headers, isHook, limit.Token);
        }
        catch (HttpRequestException failure)
        {
            string words = failure.Message[..Math.Min(failure.Message.Length, LongestMessage)];
            return ProbeRunner.Failed(failure.InnerException, $"Get \"{address.OriginalString}\": {words}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return OrderOutcome.Refused("", $"Get \"{address.OriginalString}\": no answer within {timeout.TotalSeconds}s");
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Follows redirects as long as they stay on the same host.</summary>
    private async Task<OrderOutcome> FollowAsync(Uri first, IReadOnlyList<HTTPHeader> headers, bool isHook, CancellationToken cancellation)
    {
        Uri address = first;
        for (int sent = 0; sent < MaxRequests; sent++)
        {
            using HttpRequestMessage request = RequestOf(address, headers, isHook);
            using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            int status = (int)response.StatusCode;
            if (status is not (301 or 302 or 303 or 307 or 308) || response.Headers.Location is not { } location
                || !Uri.TryCreate(address, location, out Uri? next) || next.Host != first.Host || next.Scheme is not ("http" or "https"))
            {
                return isHook ? OrderOutcome.Done : await VerdictAsync(response, cancellation);
            }
            if (location.IsAbsoluteUri) headers = [.. headers.Where(header => !Is(header, "Host"))];
            address = next;
        }
        return OrderOutcome.Refused("", $"Get \"{first.OriginalString}\": stopped after {MaxRequests} redirects");
    }

    private static async Task<OrderOutcome> VerdictAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        int status = (int)response.StatusCode;
        if (status is < 200 or >= 400) return OrderOutcome.Refused("", $"{MessageParts.ProbeStatus}{status}");
        if (status < 300) return OrderOutcome.Done;
        string words = $"Probe terminated redirects, Response body: {await StartOfBodyAsync(response, cancellation)}";
        return OrderOutcome.Done with { Warnings = [new OrderWarning("ProbeWarning", words)] };
    }

    /// <summary>The status has decided the probe, so a body that breaks off changes nothing.</summary>
    private static async Task<string> StartOfBodyAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        byte[] start = new byte[LongestBody];
        try
        {
            await using Stream body = await response.Content.ReadAsStreamAsync(cancellation);
            int length = await body.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellation);
            return Encoding.UTF8.GetString(start, 0, length);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return "(incomplete)";
        }
    }

    /// <summary>A header of the pod replaces the default of that name. An empty one removes it.</summary>
    private static HttpRequestMessage RequestOf(Uri address, IReadOnlyList<HTTPHeader> headers, bool isHook)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, address);
        (string Name, string Value)[] defaults =
        [
            ("User-Agent", $"kube-{(isHook ? "lifecycle" : "probe")}/1.{HiveVersion.KubernetesMinor}"),
            ("Accept", "*/*"), ("Connection", "close"),
        ];
        foreach ((string name, string value) in defaults.Where(usual => !headers.Any(header => Is(header, usual.Name))))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }
        foreach (HTTPHeader header in headers.Where(own => own.Value.Length > 0 || !defaults.Any(usual => Is(own, usual.Name))))
        {
            if (request.Headers.TryAddWithoutValidation(header.Name, header.Value)) continue;
            // The framework sends a header such as Content-Type only as part of a body.
            (request.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(header.Name, header.Value);
        }
        return request;
    }

    private static bool Is(HTTPHeader header, string name) => header.Name.Equals(name, StringComparison.OrdinalIgnoreCase);
}
