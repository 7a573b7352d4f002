namespace Hive.Objects;

/// <summary>Bounds the HTTPRoutes of one namespace, because every node holds a path for each host, match and backend.</summary>
internal sealed class PathShare
{
    /// <summary>A route beyond the share stays closed on at most this many hosts. A Gateway has at most as many listeners.</summary>
    public const int ClosedHosts = 64;

    private long _paths, _length;

    /// <summary>
    /// Returns at most two rules, which refuse the requests that the given ones could match. Only a rule
    /// that may protect its path takes requests from the other routes of its host.
    /// </summary>
    public static HttpRule[] Close(HttpRule[] rules) =>
        [.. rules.GroupBy(MayProtect).Select(alike => Merge(alike, isFallback: !alike.Key))];

    public bool TryTake(int hosts, HttpRule[] rules)
    {
        foreach (HttpRule rule in rules)
        {
            long copies = (long)hosts * Math.Max(1, rule.Backends.Count);
            _paths += copies * rule.Matches.Count;
            _length += copies * rule.Matches.Sum(match => match.Path.Length);
        }
        return _paths <= IngressLimits.NamespacePaths && _length <= IngressLimits.NamespacePathLength;
    }

    private static bool MayProtect(HttpRule rule) => rule.Problem is not null || rule.Backends.Count == 0;

    private static HttpRule Merge(IEnumerable<HttpRule> rules, bool isFallback)
    {
        HttpMatch[] matches = [.. rules.SelectMany(rule => rule.Matches)];
        string start = matches.Select(match => match.ClosedStart ?? match.Path)
            .Aggregate((common, path) => common[..common.AsSpan().CommonPrefixLength(path)]);
        string longest = matches.MaxBy(match => match.Path.Length)!.Path;
        var all = new HttpMatch(longest, IsExact: true) { ClosedStart = start, IsFallback = isFallback };
        string limit = $"more than {IngressLimits.NamespacePaths} paths, or {IngressLimits.NamespacePathLength >> 20} MiB of them";
        return new HttpRule([all]) { Problem = GatewayProblem.Unsupported($"{limit}, in the HTTPRoutes of one namespace") };
    }
}
