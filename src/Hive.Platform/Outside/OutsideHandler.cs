using System.Net;
using System.Net.Http.Headers;
using Hive.Platform.Certificates;

namespace Hive.Platform.Outside;

/// <summary>
/// Calls servers that are not Hive's. It behaves as Go's clients do, because those servers are tested
/// against them: it races addresses, uses proxies, follows redirects and honours <c>Retry-After</c>.
/// The body of a request must be readable more than once.
/// </summary>
public sealed class OutsideHandler : DelegatingHandler
{
    private const int MostRedirects = 10, MostAttempts = 5;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(250), LongestPause = TimeSpan.FromSeconds(10);

    /// <param name="trust">Null accepts every certificate.</param>
    public OutsideHandler(ForeignTrust? trust) => InnerHandler = Sockets = new SocketsHttpHandler
    {
        ConnectCallback = ConnectAsync,
        SslOptions = ForeignTrust.ForClient(trust),
        Proxy = ProxyRules.OfEnvironment,
        AllowAutoRedirect = false,
        UseCookies = false,
        ActivityHeadersPropagator = null,
    };

    /// <summary>The connections. Change their settings before the first request.</summary>
    public SocketsHttpHandler Sockets { get; }

    /// <summary>True if passing failures without <c>Retry-After</c> are repeated too. Only for clients that change nothing.</summary>
    public bool RepeatsFailures { get; init; }

    /// <summary>The authorization for another server to which a redirect leads. The request's own never goes there.</summary>
    public Func<Uri, AuthenticationHeaderValue?> AuthorizationAt { get; init; } = _ => null;

    /// <summary>Gets the address that redirects and its <c>Location</c>. If it returns false, the redirect is the answer.</summary>
    public Func<Uri, Uri, bool> Follows { get; init; } = (_, _) => true;

    /// <summary>Scheme, host and port.</summary>
    public static string ServerOf(Uri address) => address.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);

    /// <summary>A server with TLS must not send a client to one without.</summary>
    public static bool IsAsSafe(Uri next, Uri first) =>
        next.Scheme == Uri.UriSchemeHttps || (next.Scheme == Uri.UriSchemeHttp && first.Scheme == Uri.UriSchemeHttp);

    public static bool IsPassing(HttpStatusCode status) => (int)status is 408 or 429 or 500 or (>= 502 and <= 599);

    /// <summary>How long the server asks its client to wait. Null if it does not say.</summary>
    public static TimeSpan? WaitOf(HttpResponseMessage answer)
    {
        RetryConditionHeaderValue? asked = answer.Headers.RetryAfter;
        TimeSpan? wait = asked?.Delta ?? asked?.Date - (answer.Headers.Date ?? DateTimeOffset.UtcNow);
        return wait < TimeSpan.Zero ? TimeSpan.Zero : wait;
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Headers.UserAgent.Count == 0) request.Headers.UserAgent.Add(new ProductInfoHeaderValue("hive", HiveVersion.Text));
        Uri first = request.RequestUri!;
        for (int redirects = 0; redirects <= MostRedirects; redirects++)
        {
            Uri next = request.RequestUri!;
            bool isReadByProxy = next.Scheme == Uri.UriSchemeHttp && Rules?.IsBypassed(next) == false;
            request.Headers.ProxyAuthorization = isReadByProxy ? Rules?.AuthorizationFor(isTunnel: false) : null;
            HttpResponseMessage answer = await InsistAsync(request, cancellationToken);
            int status = (int)answer.StatusCode;
            if (status is not (301 or 302 or 303 or 307 or 308) || answer.Headers.Location is not { } location) return answer;
            if (!Follows(next, location)) return answer;
            answer.Dispose();
            Redirect(request, location, keepsBody: status >= 307);
        }
        throw new HttpRequestException($"{first.Authority} redirects more than {MostRedirects} times");
    }

    private ProxyRules? Rules => Sockets.UseProxy ? Sockets.Proxy as ProxyRules : null;

    /// <summary>
    /// Go sends a proxy's password unasked, and some proxies never ask for it. This is the only place
    /// where .NET shows the request for a tunnel before it sends it.
    /// </summary>
    private ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        HttpRequestMessage first = context.InitialRequestMessage;
        if (first.Method == HttpMethod.Connect) first.Headers.ProxyAuthorization ??= Rules?.AuthorizationFor(isTunnel: true);
        return Dialing.ConnectAsync(context, cancellation);
    }

    private void Redirect(HttpRequestMessage request, Uri location, bool keepsBody)
    {
        Uri from = request.RequestUri!;
        if (!Uri.TryCreate(from, location, out Uri? next) || !IsAsSafe(next, from))
        {
            throw new HttpRequestException($"{from.Authority} redirects to a server without TLS");
        }
        if (!keepsBody && request.Method != HttpMethod.Head) (request.Method, request.Content) = (HttpMethod.Get, null);
        if (ServerOf(next) != ServerOf(from))
        {
            // A body can contain a client's secret, a login's code or a Secret.
            if (request.Content is not null) throw new HttpRequestException($"{from.Authority} redirects a POST to {next.Authority}");
            (request.Headers.Authorization, request.Headers.Host) = (AuthorizationAt(next), null);
        }
        request.RequestUri = next;
    }

    private async Task<HttpResponseMessage> InsistAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        for (int attempt = 1; attempt < MostAttempts; attempt++)
        {
            TimeSpan? pause = RepeatsFailures ? FirstPause * (1 << (attempt - 1)) : null;
            try
            {
                HttpResponseMessage answer = await base.SendAsync(request, cancellation);
                pause = WaitOf(answer) ?? pause;
                if (!IsPassing(answer.StatusCode) || pause is null || pause > LongestPause) return answer;
                answer.Dispose();
            }
            catch (HttpRequestException broken)
                when (pause is not null && broken.HttpRequestError is HttpRequestError.ResponseEnded or HttpRequestError.Unknown)
            {
                // The last attempt reports a connection that still breaks.
            }
            await Task.Delay(pause.Value, cancellation);
        }
        return await base.SendAsync(request, cancellation);
    }
}
