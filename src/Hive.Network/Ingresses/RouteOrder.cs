using System.Collections.Immutable;

namespace Hive.Network.Ingresses;

/// <summary>Sorts the routes of one host by precedence. Pure.</summary>
internal static class RouteOrder
{
    /// <summary>The sorting is stable, so of two equal routes the older one comes first.</summary>
    public static ImmutableArray<IngressRoute> Of(IEnumerable<IngressRoute> oldestFirst) =>
    [
        .. (oldestFirst.Any(route => route.Gateway is not null) ? ByConditions(oldestFirst) : oldestFirst)
            .OrderBy(route => route.Gateway?.Match.IsFallback == true)
            .ThenBy(route => route.IsDefault)
            .ThenByDescending(route => route.IsExact)
            // A refused expression of an HTTPRoute may have protected a path below any longer prefix.
            .ThenByDescending(route => route is { Gateway: not null, ClosedStart: not null })
            .ThenByDescending(route => Math.Max(route.Path.Length, "/".Length)),
    ];

    /// <summary>Conditions count only among HTTPRoutes. Between the two kinds, that of the path's oldest route comes first.</summary>
    private static IEnumerable<IngressRoute> ByConditions(IEnumerable<IngressRoute> routes) => routes
        .GroupBy(route => (route.Path, route.IsExact, route.IsDefault, IsOfIngress: route.Gateway is null))
        .OrderBy(same => same.First().CreatedAt)
        .SelectMany(same => same.OrderByDescending(route => route.Gateway?.Precedence));
}
