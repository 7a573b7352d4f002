using System.Text.RegularExpressions;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Network.Ingresses;

/// <summary>An answer of the proxy itself, in place of a pod's.</summary>
internal sealed record OwnAnswer(int Code, string Reason)
{
    public string? Location { get; init; }

    /// <summary>The value of <c>WWW-Authenticate</c>.</summary>
    public string? Challenge { get; init; }

    public IReadOnlyList<HeaderEdit> Headers { get; init; } = [];

    public static OwnAnswer Redirect(int code, string location) => new(code, $"see {location}") { Location = location };
}

/// <summary>Either the route of a request and the target that its pod gets, or the proxy's own answer.</summary>
internal readonly record struct RouteChoice(IngressRoute? Route, string Target, OwnAnswer? Answer);

/// <summary>Decides everything about a request that needs no password and no other server. Pure.</summary>
internal static class RouteRules
{
    private const int UsualHttpsPort = 443;

    /// <param name="httpsPort">Null if the cluster has none.</param>
    public static RouteChoice Choose(IngressTable table, IngressRequest request, int? httpsPort, PatternBudget budget)
    {
        try
        {
            IngressRoute? route = table.Find(request.Host, request.Target.Path, budget, request.Http, request.IsHttps);
            if (route is null) return Answer(new(404, $"no Ingress has a rule for {request.Host}{request.Target.RawPath}"));
            if (IsAmbiguous(table, request, route, budget))
            {
                return Answer(new(400, "the path is ambiguous; remove its encoded or repeated separators"));
            }
            if (route.Gateway is { } entry) return GatewayFilters.Choose(route, entry.Rule, request, httpsPort);
            if (!route.Options.Refusals.IsEmpty) return Answer(new(503, "this Ingress is not served; its events say why"));
            if (RedirectOf(route, request, httpsPort) is { } redirect) return Answer(redirect);
            return route.Rewrite is { } rewrite ? Rewritten(route, request, rewrite) : new(route, request.Target.ToString(), null);
        }
        catch (Exception slow) when (slow is RegexMatchTimeoutException or BudgetSpentException)
        {
            return Answer(new(503, "the pattern of an Ingress for this host takes too long"));
        }
    }

    private static RouteChoice Answer(OwnAnswer answer) => new(null, "", answer);

    /// <summary>True if the pod might read the path as one that is protected otherwise, or as one outside of the route.</summary>
    private static bool IsAmbiguous(IngressTable table, IngressRequest request, IngressRoute route, PatternBudget budget)
    {
        foreach (string reading in request.Target.OtherReadings)
        {
            IngressRoute? other = table.Find(request.Host, reading, budget, request.Http, request.IsHttps);
            if (ReferenceEquals(other?.Options, route.Options)) continue;
            if (other is { Options.IsGuarded: true } || request.Target.HidesDots) return true;
        }
        return false;
    }

    private static OwnAnswer? RedirectOf(IngressRoute route, IngressRequest request, int? httpsPort)
    {
        IngressOptions options = route.Options;
        if (!request.IsHttps && (options.ForcesHttps || (route.ToHttps && httpsPort is not null)))
        {
            string port = httpsPort is null or UsualHttpsPort ? "" : $":{httpsPort}";
            return OwnAnswer.Redirect(308, $"https://{request.Host}{port}{request.Target}");
        }
        if (options.AppRoot is { } root && request.Target.Path == "/")
        {
            return OwnAnswer.Redirect(302, $"{request.Scheme}://{request.HostAndPort}{root}");
        }
        return options.Redirect is var (code, location) ? OwnAnswer.Redirect(code, request.Expand(location, route.Pattern)) : null;
    }

    /// <summary>As in nginx, the caller's query follows that of the new target, unless that ends in a question mark.</summary>
    private static RouteChoice Rewritten(IngressRoute route, IngressRequest request, RequestTemplate rewrite)
    {
        string target = request.Expand(rewrite, route.Pattern), query = request.Target.Query;
        if (rewrite.Source.EndsWith('?')) target = target[..^1];
        else if (query.Length > 1) target += target.Contains('?', StringComparison.Ordinal) ? "&" + query[1..] : query;
        if (rewrite.Source.Split("://") is ["http" or "https" or "$scheme", _, ..]) return Answer(OwnAnswer.Redirect(302, target));
        if (!target.StartsWith('/')) target = "/" + target;
        return RequestTarget.LeadsUp(target.Split('?')[0])
            ? Answer(new(400, "the rewritten path has a dot segment")) : new(route, target, null);
    }
}
