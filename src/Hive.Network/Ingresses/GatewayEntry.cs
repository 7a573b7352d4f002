using Hive.Objects;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Hive.Network.Ingresses;

/// <summary>What a route from an HTTPRoute has beyond host and path: further conditions, filters and weighted backends. Pure.</summary>
/// <param name="place">Tells the entry from the others of its HTTPRoute and host.</param>
internal sealed class GatewayEntry(HttpRule rule, HttpMatch match, RouteHost host, (int, int) place)
{
    private readonly List<(IngressRoute Route, long WeightSoFar)> _backends = [];

    public HttpRule Rule => rule;

    public HttpMatch Match => match;

    public RouteHost Host => host;

    public (int, int) Place => place;

    /// <summary>Among equal paths, the greater one comes first.</summary>
    public (bool, int, int) Precedence => (match.Method is not null, match.Headers.Count, match.Parameters.Count);

    public void AddBackend(IngressRoute route, int weight) => _backends.Add((route, _backends.LastOrDefault().WeightSoFar + weight));

    /// <summary>The route with one of the backends as its target. Null if the rule has none.</summary>
    /// <param name="draw">At least 0, and below 1.</param>
    public IngressRoute? Pick(double draw)
    {
        foreach ((IngressRoute route, long weightSoFar) in _backends)
        {
            if (draw * _backends[^1].WeightSoFar < weightSoFar) return route;
        }
        return null;
    }

    /// <param name="hostName">The request's host, in lower case.</param>
    public bool Admits(string hostName, HttpRequest request, bool isTls)
    {
        if (match.Method is not null && match.Method != request.Method) return false;
        foreach ((string name, string? value) in match.Headers)
        {
            if (!request.Headers.TryGetValue(name, out var sent) || (value is not null && sent.ToString() != value)) return false;
        }
        foreach ((string name, string? value) in match.Parameters)
        {
            if (FirstParameter(request, name) is not { } sent || (value is not null && sent != value)) return false;
        }
        foreach (GatewayListener listener in host.Listeners)
        {
            if (listener.IsTls == isTls && !IsTaken(listener, hostName)) return true;
        }
        return false;
    }

    private static bool IsTaken(GatewayListener listener, string hostName)
    {
        foreach (string taken in listener.TakenHosts)
        {
            if (GatewayHosts.Covers(taken, hostName)) return true;
        }
        return false;
    }

    /// <summary>The collection of the request would ignore the case of names.</summary>
    private static string? FirstParameter(HttpRequest request, string name)
    {
        foreach (var pair in new QueryStringEnumerable(request.QueryString.Value))
        {
            if (pair.DecodeName().Span.SequenceEqual(name)) return PathPattern.BytesOf(pair.DecodeValue().ToString());
        }
        return null;
    }
}
