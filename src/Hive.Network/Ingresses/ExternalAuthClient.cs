using System.Net;
using System.Net.Sockets;
using Hive.Objects;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Hive.Network.Ingresses;

/// <summary>Asks the server of <c>auth-url</c> about a request, with the headers that ingress-nginx sends.</summary>
/// <param name="isLocal">True if the server may be on a loopback address, because only this machine can call the proxy.</param>
internal sealed class ExternalAuthClient(PodClient pods, bool isLocal) : IDisposable
{
    /// <summary>Servers recognize the protocol by this header.</summary>
    private const string SenderHeader = "X-Sent-From", Sender = "nginx-ingress-controller";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly HashSet<string> NotCopied = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Expect", "Host", "HTTP2-Settings", "Keep-Alive", "Proxy-Connection", "TE", "Trailer", "Transfer-Encoding", "Upgrade",
    };
    private readonly HttpMessageInvoker _outside = new(pods.Handler(async (host, cancellation) =>
        (await System.Net.Dns.GetHostAddressesAsync(host, cancellation)).Where(one => MayCall(one, isLocal))
            .ToArray() is { Length: > 0 } left
            ? left
            : throw new SocketException((int)SocketError.AccessDenied)));

    /// <summary>The author of an Ingress must not reach what only the machine itself can reach.</summary>
    public static bool MayCall(IPAddress address, bool isLocal)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        if (IPAddress.IsLoopback(address)) return isLocal;
        return !address.IsIPv6LinkLocal && !address.Equals(IPAddress.IPv6Any)
            && address.GetAddressBytes() is not ([0, _, _, _] or [169, 254, _, _]);
    }

    /// <summary>Null if the server admits the caller. All failures refuse the caller.</summary>
    public async Task<OwnAnswer?> AskAsync(
        HttpContext context, IngressTable table, IngressRequest request, IngressRoute route, ForwardedHeaders headers)
    {
        ExternalAuth auth = route.Options.External!;
        if (context.Request.Headers[SenderHeader] == Sender) return Failed("its own route needs external authentication too");
        if (!Uri.TryCreate(request.Expand(auth.Origin, null), UriKind.Absolute, out Uri? origin)) return Failed("the host is invalid");
        string target = request.Expand(auth.Target, route.Pattern);
        if (!target.StartsWith('/')) target = "/" + target;
        IngressTarget? service = route.AuthService;
        // A rule for many hosts also gets requests that name the host of an outside server. They must not be judged here.
        bool isOwnHost = origin.Host == (auth.Origin.Variables.Contains(RequestVariable.Host) ? request.Host : route.Host);
        if (service is null && isOwnHost && origin.IsDefaultPort && OwnRoute(table, request, target) is { Route: { } own } choice)
        {
            (service, target) = (own.Target, choice.Target);
        }
        if (service is { Problem.Length: > 0 }) return Failed(service.Problem);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        limit.CancelAfter(Timeout);
        string[] origins = service is null ? [origin.GetLeftPart(UriPartial.Authority)] : PodClient.OriginsOf(service);
        // The certificate of an outside server is checked, also if an ExternalName Service names it.
        HttpMessageInvoker client = service is { External: null } ? pods.Http : _outside;
        var retries = new RetryRule(route.Options.External!.Method, origins.Length);
        while (true)
        {
            Uri address = ForwardedHeaders.AddressOf(origins[retries.Pod], target);
            using HttpRequestMessage question = Question(context, request, route, address, origin);
            try
            {
                using HttpResponseMessage answer = await client.SendAsync(question, limit.Token);
                return Take(answer, context.Response, request, route, headers);
            }
            catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
            {
                if (!retries.TryAgainAfter(failure)) return Failed(failure.GetBaseException().Message);
            }
        }
    }

    public void Dispose() => _outside.Dispose();

    private static OwnAnswer Failed(string problem) => new(500, $"the server of the external authentication gave no decision: {problem}");

    /// <summary>
    /// An address on the request's own host leads to this proxy, so its pods are asked directly. The node
    /// may be unable to reach the public address of the host.
    /// </summary>
    private static RouteChoice? OwnRoute(IngressTable table, IngressRequest request, string target) =>
        RequestTarget.TryRead(target) is { } parsed
        && RouteRules.Choose(table, request with { Target = parsed, IsHttps = true }, null, new PatternBudget(TimeProvider.System))
            is { Route.Options: var options } choice
        && options is { Passwords: null, External: null } && RouteGuard.AdmitsAddress(options, request)
            ? choice
            : null;

    private static HttpRequestMessage Question(HttpContext context, IngressRequest request, IngressRoute route, Uri address, Uri origin)
    {
        ExternalAuth auth = route.Options.External!;
        var question = new HttpRequestMessage(HttpMethod.Parse(auth.Method), address);
        PodClient.SetConnectTimeout(question, route.Options.ConnectTimeout);
        foreach ((string name, StringValues value) in context.Request.Headers)
        {
            // Headers of the body are not added, because the question has none.
            if (!NotCopied.Contains(name)) question.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)value);
        }
        ForwardedHeaders.Describe(request, question);
        string target = request.Target.ToString();
        (string, string)[] facts =
        [
            ("Host", origin.Host), (SenderHeader, Sender), ("X-Original-URL", $"{request.Scheme}://{request.HostAndPort}{target}"),
            ("X-Original-URI", target), ("X-Forwarded-Uri", target), ("X-Original-Method", request.Method),
            ("X-Forwarded-Method", request.Method),
            ("X-Auth-Request-Redirect", auth.RequestRedirect is { } other ? request.Expand(other, route.Pattern) : target),
        ];
        foreach ((string name, string value) in facts) ForwardedHeaders.Set(question, name, value);
        return question;
    }

    private static OwnAnswer? Take(
        HttpResponseMessage answer, HttpResponse response, IngressRequest request, IngressRoute route, ForwardedHeaders headers)
    {
        ExternalAuth auth = route.Options.External!;
        StringValues ValuesOf(string name) => answer.Headers.NonValidated.TryGetValues(name, out var values) ? values.ToArray() : default;

        if (ValuesOf("Set-Cookie") is { Count: > 0 } cookies)
        {
            response.OnStarting(() =>
            {
                if (auth.AlwaysSetsCookie || response.StatusCode < 400) response.Headers.Append("Set-Cookie", cookies);
                return Task.CompletedTask;
            });
        }
        switch ((int)answer.StatusCode)
        {
            case >= 200 and < 300:
                headers.Replaced.AddRange(auth.ResponseHeaders.Select(name => (name, ValuesOf(name))));
                return null;
            case 401 when auth.SignIn is { } signIn: return OwnAnswer.Redirect(302, request.Expand(signIn, route.Pattern));
            case 401: return new(401, "a login is needed") { Challenge = ValuesOf("WWW-Authenticate") };
            case 403: return new(403, "the caller is not permitted");
            case var other: return Failed($"it answered {other}");
        }
    }
}
