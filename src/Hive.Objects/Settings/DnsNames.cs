namespace Hive.Objects;

/// <summary>DNS names as settings have them: in lower case, and without a final dot.</summary>
public static class DnsNames
{
    private const int LongestLabel = 63;

    /// <summary>Null unless the text is a host name. A last label of digits is refused, because it is a mistyped address.</summary>
    public static string? Read(string text)
    {
        string name = (text.EndsWith('.') ? text[..^1] : text).ToLowerInvariant();
        string[] labels = name.Split('.');
        return Names.Subdomain(name) is null && labels.All(label => label.Length <= LongestLabel) && !labels[^1].All(char.IsAsciiDigit)
            ? name
            : null;
    }

    /// <summary>True for the zone itself and for the names below it. The empty zone has all names.</summary>
    public static bool IsIn(string name, string zone) => zone.Length == 0
        || (name.EndsWith(zone, StringComparison.Ordinal) && (name.Length == zone.Length || name[^(zone.Length + 1)] == '.'));
}
