namespace Hive.Objects;

/// <summary>The one parser of flags in a query of the Kubernetes API, for queens and drones.</summary>
public static class QueryFlag
{
    /// <summary>As in Kubernetes, a flag that is present is true, unless its first value is "0" or "false" in any case.</summary>
    /// <param name="values">All values of the parameter.</param>
    public static bool IsSet(IReadOnlyList<string?> values) =>
        values is [var first, ..] && first != "0" && !string.Equals(first, "false", StringComparison.OrdinalIgnoreCase);
}
