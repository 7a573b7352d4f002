namespace Hive.Objects;

/// <summary>Compares host names of Gateway API. A wildcard stands for one or more labels, and the empty name for all hosts.</summary>
public static class GatewayHosts
{
    public static bool Covers(string wide, string narrow)
    {
        if (wide.Length == 0 || wide == narrow) return true;
        return wide[0] == '*' && narrow.AsSpan().EndsWith(wide.AsSpan(1), StringComparison.Ordinal);
    }

    /// <summary>The hosts that both names match. Null if there is none.</summary>
    public static string? Intersect(string one, string other)
    {
        if (Covers(one, other)) return other;
        return Covers(other, one) ? one : null;
    }

    /// <summary>The names that cover a host, most specific first.</summary>
    public static IEnumerable<string> Over(string host)
    {
        const int LongestName = 253;
        yield return host;
        for (int at = Math.Max(1, host.Length - LongestName); at < host.Length; at++)
        {
            if (host[at] == '.') yield return "*" + host[at..];
        }
        if (host.Length > 0) yield return "";
    }
}
