using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.Objects;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Hive.Network.Ingresses;

/// <summary>
/// Sends requests directly to the pods of a Service in turn, not through the Service's address. So
/// even the requests of one client connection are spread over all pods.
/// </summary>
internal sealed class PodClient : IDisposable
{
    private static readonly HttpRequestOptionsKey<TimeSpan> ConnectTimeout = new(nameof(ConnectTimeout));

    /// <summary>Maximum number of pods that are tried for one request.</summary>
    private const int Tries = 3;
    private static readonly TimeSpan LongestHandshake = TimeSpan.FromSeconds(75), ResolveAgainAfter = TimeSpan.FromMinutes(1);
    private readonly PodDialer _dialer;
    private readonly HttpMessageInvoker _external;

    [SuppressMessage("Security", "CA5359", Justification = "No authority issues certificates for pods.")]
    public PodClient(ClientSockets sockets, ExternalServers external)
    {
        _dialer = new PodDialer(sockets, TimeProvider.System);
        SocketsHttpHandler handler = HandlerOf((pod, limit) => _dialer.ConnectAsync(new(IPAddress.Parse(pod.Host), pod.Port), limit));
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        Http = new HttpMessageInvoker(handler);
        SocketsHttpHandler outside = Handler(external.ResolveAsync);
        (outside.SslOptions, outside.PooledConnectionLifetime) = (handler.SslOptions, ResolveAgainAfter);
        _external = new HttpMessageInvoker(outside);
    }

    public HttpMessageInvoker Http { get; }

    /// <summary>A handler that changes nothing in requests and answers.</summary>
    public SocketsHttpHandler Handler(Func<string, CancellationToken, Task<IPAddress[]>> resolve) =>
        HandlerOf(async (to, limit) => await _dialer.OpenAsync(await resolve(to.Host, limit), to.Port, limit));

    private static SocketsHttpHandler HandlerOf(Func<DnsEndPoint, CancellationToken, Task<Stream>> open) => new()
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        UseCookies = false,
        EnableMultipleHttp2Connections = true,
        ActivityHeadersPropagator = null,
        RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        ConnectTimeout = LongestHandshake,
        MaxResponseHeadersLength = ProxyLimits.HeaderBytes >> 10,
        ConnectCallback = (context, cancellation) => ConnectAsync(context, open, cancellation),
        PlaintextStreamFilter = (context, _) =>
            new(context.NegotiatedHttpVersion.Major == 1 ? new AnswerStream(context.PlaintextStream) : context.PlaintextStream),
    };

    /// <summary>The default is not stored, because a request's first option costs a dictionary.</summary>
    public static void SetConnectTimeout(HttpRequestMessage request, TimeSpan timeout)
    {
        if (timeout != IngressOptions.Plain.ConnectTimeout) request.Options.Set(ConnectTimeout, timeout);
    }

    public static OwnAnswer TooLarge(long most) => new(413, $"the body is larger than {most} bytes");

    /// <summary>Scheme, address and port of the pods to try for one request. The target must have pods.</summary>
    /// <param name="preferred">The index of the first pod. Negative for the pod whose turn it is.</param>
    public static string[] OriginsOf(IngressTarget target, int preferred = -1)
    {
        uint first = preferred >= 0 ? (uint)preferred : Interlocked.Increment(ref target.Turn.Value);
        string[] all = target.Origins, origins = new string[Math.Min(Tries, all.Length)];
        for (uint i = 0; i < origins.Length; i++) origins[i] = all[(first + i) % (uint)all.Length];
        return origins;
    }

    /// <summary>Null if a pod has answered, or the caller has left.</summary>
    public async Task<OwnAnswer?> ForwardAsync(HttpContext context, IHttpForwarder forwarder, IngressRoute route, HttpTransformer headers)
    {
        bool mayBeQuiet = route.Options.KeepsQuietStreams && QuietStreams.IsAskedFor(context.Request);
        if (mayBeQuiet) QuietStreams.KeepAlive(context);
        using CancellationTokenSource? deadline = route.Gateway?.Rule.Timeout is { Ticks: > 0 } timeout ? new(timeout) : null;
        if (deadline is not null) context.Response.OnStarting(() => EndAtUpgrade(context, deadline));
        var config = new ForwarderRequestConfig
        {
            Version =
                route.Target.Protocol is BackendProtocol.Http2 or BackendProtocol.Https2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            ActivityTimeout = mayBeQuiet ? QuietStreams.LongestSilence : route.Options.IdleTimeout,
        };
        int preferred = route.Affinity is { } cookie ? CookieAffinity.FindPod(context.Request, cookie, route.Target) : -1;
        string[] origins = OriginsOf(route.Target, preferred);
        HttpMessageInvoker client = route.Target.External is null ? Http : _external;
        var retries = new RetryRule(context.Request.Method, origins.Length);
        while (true)
        {
            string origin = origins[retries.Pod];
            ForwarderError error = await forwarder.SendAsync(context, origin, client, config, headers, deadline?.Token ?? default);
            if (error == ForwarderError.None || context.Response.HasStarted || context.RequestAborted.IsCancellationRequested) return null;
            if (deadline?.IsCancellationRequested == true) return AnswerFor(null, StatusCodes.Status504GatewayTimeout, route);
            Exception? failure = context.Features.Get<IForwarderErrorFeature>()?.Exception;
            if (!IsBodyUnread(context) || !retries.TryAgainAfter(failure)) return AnswerFor(failure, context.Response.StatusCode, route);
            context.Response.Clear();
        }
    }

    public void Dispose()
    {
        Http.Dispose();
        _external.Dispose();
    }

    /// <summary>A rule's timeout bounds the time until the answer. For a WebSocket, that is the upgrade.</summary>
    private static Task EndAtUpgrade(HttpContext context, CancellationTokenSource deadline)
    {
        bool isOfHttp2 = HttpMethods.IsConnect(context.Request.Method) && context.Response.StatusCode == StatusCodes.Status200OK;
        bool isUpgrade = isOfHttp2 || context.Response.StatusCode == StatusCodes.Status101SwitchingProtocols;
        if (isUpgrade) deadline.CancelAfter(Timeout.InfiniteTimeSpan);
        return Task.CompletedTask;
    }

    /// <summary>A body can be sent only once. Kestrel makes its limit read-only at the first read.</summary>
    private static bool IsBodyUnread(HttpContext context) =>
        context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false }
        || context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false };

    private static OwnAnswer AnswerFor(Exception? failure, int code, IngressRoute route)
    {
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (cause is BadHttpRequestException { StatusCode: 413 } && route.Options.BodyBytes is { } most) return TooLarge(most);
            if (cause is SocketException { SocketErrorCode: SocketError.TimedOut }) code = 504;
            if (cause is SocketException { SocketErrorCode: SocketError.TooManyOpenSockets }) code = 503;
            if (cause is SocketException { SocketErrorCode: SocketError.AccessDenied } && route.Target.External is not null)
            {
                return new(503, $"the name of {route.Target.Service} leads into the cluster or to this machine; use an EndpointSlice");
            }
        }
        string server = route.Target.External is null ? "a pod" : "the server";
        return new(code, code switch
        {
            400 or 408 => "the request is malformed, or its body did not arrive",
            503 => "this node has too many connections; try again later",
            504 => $"{server} of {route.Target.Service} did not answer in time",
            _ => $"{server} of {route.Target.Service} did not answer, or closed the connection",
        });
    }

    private static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, Func<DnsEndPoint, CancellationToken, Task<Stream>> open, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        bool hasOwn = context.InitialRequestMessage.Options.TryGetValue(ConnectTimeout, out TimeSpan own);
        limit.CancelAfter(hasOwn ? own : IngressOptions.Plain.ConnectTimeout);
        try
        {
            return await open(context.DnsEndPoint, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }
    }
}
