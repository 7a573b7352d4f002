using System.Diagnostics;
using Hive.Network.Feed;
using Hive.Network.Ingresses.Guards;
using Hive.Objects;
using Hive.Objects.Contracts;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Hive.Network.Ingresses;

/// <summary>Takes one request through its steps: choice of the route, protection, and forwarding.</summary>
internal sealed class RouteHandler : IDisposable
{
    /// <summary>A load balancer in front of the nodes asks for this path, on any host.</summary>
    public const string HealthPath = "/.well-known/hive-ingress-health";

    /// <summary>A caller that leaves sooner has not waited for an answer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(900);
    private readonly RouteAnswers _answers;
    private readonly PodClient _pods;
    private readonly RouteGuard _guard;
    private readonly CallerLimiter _limiter = new(TimeProvider.System);

    /// <param name="isLocal">True if only this machine can call the proxy.</param>
    public RouteHandler(Func<SecretName, PasswordSecret?> passwords, RouteAnswers answers, ClientSockets sockets, bool isLocal)
    {
        External = new ExternalServers(isLocal);
        _pods = new PodClient(sockets, External);
        (_guard, _answers) = (new RouteGuard(passwords, _pods, isLocal), answers);
    }

    public ExternalServers External { get; }

    /// <summary>False if load balancers should prefer other nodes.</summary>
    public bool IsHealthy { get; set; } = true;

    /// <summary>Returns the answer to an ACME token, or null if the routes decide.</summary>
    public Func<string, string?> Challenges { get; set; } = _ => null;

    /// <param name="httpsPort">Null if the cluster has none.</param>
    public async Task ServeAsync(HttpContext context, IngressTable table, IHttpForwarder forwarder, int? httpsPort)
    {
        string path = context.Request.Path.Value ?? "";
        bool isChallenge = path.StartsWith(AcmeSecrets.ChallengePath, StringComparison.Ordinal);
        if (isChallenge && Challenges(path[AcmeSecrets.ChallengePath.Length..]) is { } proof)
        {
            context.Response.ContentType = "application/octet-stream";
            await context.Response.WriteAsync(proof);
            return;
        }
        OwnAnswer? answer = path == HealthPath ? Health() : await TryForwardAsync(context, table, forwarder, httpsPort);
        if (answer is null) return;
        HttpResponse response = context.Response;
        response.StatusCode = answer.Code;
        if (answer.Location is not null) response.Headers.Location = answer.Location;
        if (answer.Challenge is not null) response.Headers.WWWAuthenticate = answer.Challenge;
        response.Headers.Server = ForwardedHeaders.ServerName;
        foreach (HeaderEdit edit in answer.Headers) GatewayFilters.Apply(edit, response.Headers);
        if (answer.Code is StatusCodes.Status204NoContent or StatusCodes.Status304NotModified) return;
        response.ContentType = "text/plain; charset=utf-8";
        await response.WriteAsync($"{answer.Code}: {answer.Reason}\n");
    }

    public void Dispose()
    {
        _guard.Dispose();
        _pods.Dispose();
    }

    private OwnAnswer Health() => IsHealthy ? new(200, "this node serves") : new(503, "this node is drained, or lacks a port");

    /// <summary>Null if a pod has answered.</summary>
    private async Task<OwnAnswer?> TryForwardAsync(HttpContext context, IngressTable table, IHttpForwarder forwarder, int? httpsPort)
    {
        if (RequestTarget.TryRead(context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget) is not { } target)
        {
            return new(400, "the path must not contain #");
        }
        var request = IngressRequest.Of(context, target, table.TrustedProxies);
        // A slow pattern must not hold the thread that serves the sockets of all other hosts.
        if (table.HasPatterns(request.Host) && !Thread.CurrentThread.IsThreadPoolThread) await Task.Yield();
        RouteChoice choice = RouteRules.Choose(table, request, httpsPort, new PatternBudget(TimeProvider.System));
        RouteCall call = CallOf(context.Request, request) with { Entrance = table.Entrance };
        if (choice.Route is not { } route)
        {
            if (choice.Answer is { Code: 404 }) _answers.Count(null, call, 404, CallFailure.NoRoute);
            return choice.Answer;
        }
        RouteTally? tally = _answers.Of(route);
        OwnAnswer Counted(OwnAnswer answer, CallFailure kind)
        {
            // A redirect to a login page does not show that the route works.
            if (answer.Code >= 400) _answers.Count(tally, call, answer.Code, kind);
            return answer;
        }
        if (route.Gateway is { } entry) route = entry.Pick(Random.Shared.NextDouble()) ?? route;
        if (route.Options.Cors is { } cors && CrossOrigin.Apply(context, cors) is { } preflight) return preflight;
        using IDisposable? permit = route.Options.Limits is { } limits ? _limiter.TryAdmit(route, limits, request.Caller) : null;
        if (permit is null && route.Options.Limits is not null) return new(429, "too many requests from this address; try again later");
        if (route.Options.BodyBytes is { } most)
        {
            if (context.Request.ContentLength > most) return Counted(PodClient.TooLarge(most), CallFailure.Rejected);
            if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit) limit.MaxRequestBodySize = most;
        }
        var headers = new ForwardedHeaders(request, route, choice.Target);
        if (route.Options.IsGuarded && await _guard.CheckAsync(context, table, request, route, headers) is { } refusal)
        {
            return Counted(refusal, CallFailure.NotServed);
        }
        if (route.Target.Problem.Length > 0)
        {
            int code = route is { Gateway: not null, Target.IsInvalid: true } ? 500 : 503;
            return Counted(new(code, route.Target.Problem), CallFailure.NoBackend);
        }
        if (route.Target.External is not null && !ExternalServers.TryMark(context.Request.Headers, route.Target))
        {
            return Counted(new(508, $"the name of {route.Target.Service} leads back to this route"), CallFailure.NoBackend);
        }
        if (route.Gateway is not null) GatewayFilters.EditRequest(route.Gateway.Rule, context.Request.Headers, headers);
        long began = Stopwatch.GetTimestamp();
        OwnAnswer? failure = await _pods.ForwardAsync(context, forwarder, route, headers);
        if (failure is not null) return Counted(failure, failure.Code == 504 ? CallFailure.NoAnswer : CallFailure.Refused);
        if (tally is null) return null;
        if (RedirectLoop.IsIn(context, request, route.ToHttps)) tally.Fail(CallFailure.Rejected, context.Response.StatusCode);
        else CountForwarded(context, tally, call, began);
        return null;
    }

    private void CountForwarded(HttpContext context, RouteTally tally, RouteCall call, long began)
    {
        if (context.Response.HasStarted || !context.RequestAborted.IsCancellationRequested)
        {
            _answers.Count(tally, call, context.Response.StatusCode, CallFailure.ServerError);
        }
        else if (Stopwatch.GetElapsedTime(began) >= Patience && (!tally.HasWorked || tally.Remembers(call.Hash)))
        {
            tally.Fail(CallFailure.NoAnswer, 0);
        }
    }

    /// <summary>A caller without credentials makes another call than one with them.</summary>
    private static RouteCall CallOf(HttpRequest http, IngressRequest request)
    {
        (string host, string path) = (request.Host, request.Target.Path);
        return new(host, path, HashCode.Combine(host, path, http.Method, http.Headers.Authorization.Count, http.Headers.Cookie.Count));
    }
}
