namespace Hive.Objects;

/// <summary>Further names of a Service within its namespace. Unlike the Service's own name, they may have underscores and dots.</summary>
public static class DnsAliases
{
    public const string Annotation = "hive.io/dns-aliases";

    /// <summary>Each node holds the aliases of all Services in memory.</summary>
    public const int Most = 32;

    public static IEnumerable<string> Of(Service service) => (service.Metadata.Annotations.Get(Annotation) ?? "")
        .Split(',', Most + 1, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        .Take(Most)
        .Where(alias => alias.Length <= Names.SubdomainLength)
        .Select(alias => alias.ToLowerInvariant());
}
