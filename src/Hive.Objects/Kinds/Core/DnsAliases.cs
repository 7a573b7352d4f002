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

    /// <summary>Names the aliases that no node will answer for.</summary>
    internal static IEnumerable<string> Warnings(Service service)
    {
        string text = service.Metadata.Annotations.Get(Annotation) ?? "";
        string[] aliases = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (aliases.Length > Most)
        {
            yield return $"metadata.annotations[{Annotation}]: only the first {Most} of {aliases.Length} names are used";
        }
        if (aliases.Any(alias => alias.Length > Names.SubdomainLength))
        {
            yield return $"metadata.annotations[{Annotation}]: a name of more than {Names.SubdomainLength} characters is not used";
        }
    }
}
