using Hive.Network.Feed;
using Hive.Network.Ingresses.Guards;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Hive.Network.Ingresses;

/// <summary>Takes one request through its steps: choice of the route, protection, and forwarding.</summary>
internal sealed class RouteHandler : IDisposable
{
    private readonly PodClient _pods = new();
    private readonly RouteGuard _guard;

    /// <param name="isLocal">True if only this machine can call the proxy.</param>
    public RouteHandler(Func<SecretName, PasswordSecret?> passwords, bool isLocal) => _guard = new RouteGuard(passwords, _pods, isLocal);

    /// <param name="httpsPort">Null if this node has none open.</param>
    public async Task ServeAsync(HttpContext context, IngressTable table, IHttpForwarder forwarder, int? httpsPort)
    {
        if (await TryForwardAsync(context, table, forwarder, httpsPort) is not { } answer) return;
        HttpResponse response = context.Response;
        response.StatusCode = answer.Code;
        if (answer.Location is not null) response.Headers.Location = answer.Location;
        if (answer.Challenge is not null) response.Headers.WWWAuthenticate = answer.Challenge;
        if (answer.Code == StatusCodes.Status304NotModified) return;
        response.ContentType = "text/plain; charset=utf-8";
        await response.WriteAsync($"{answer.Code}: {answer.Reason}\n");
    }

    public void Dispose()
    {
        _guard.Dispose();
        _pods.Dispose();
    }

    /// <summary>Null if a pod has answered.</summary>
    private async Task<OwnAnswer?> TryForwardAsync(HttpContext context, IngressTable table, IHttpForwarder forwarder, int? httpsPort)
    {
        if (RequestTarget.TryRead(context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget) is not { } target)
        {
            return new(400, "the path must not contain #");
        }
        var request = IngressRequest.Of(context, target, table.TrustedProxies);
        RouteChoice choice = RouteRules.Choose(table, request, httpsPort, new PatternBudget(TimeProvider.System));
        if (choice.Route is not { } route) return choice.Answer;
        if (route.Options.BodyBytes is { } most)
        {
            if (context.Request.ContentLength > most) return PodClient.TooLarge(most);
            if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit) limit.MaxRequestBodySize = most;
        }
        var headers = new ForwardedHeaders(request, route, choice.Target);
        if (route.Options.IsGuarded && await _guard.CheckAsync(context, table, request, route, headers) is { } refusal) return refusal;
        return route.Target.Problem.Length > 0
            ? new(503, route.Target.Problem) : await _pods.ForwardAsync(context, forwarder, route, headers);
    }
}
