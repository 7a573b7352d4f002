using System.Collections.Immutable;

namespace Hive.Objects;

/// <summary>A setting whose entries are separated by commas or white space. It is empty by default.</summary>
/// <param name="Most">The maximum number of entries.</param>
/// <param name="ParseEntry">Gets an entry in lower case, except for the path of a URL. Returns null if the entry is not allowed.</param>
public sealed record ListSetting<T>(string Name, int Most, string Entries, string Description, Func<string, T?> ParseEntry)
    : Setting<ImmutableArray<T>>(Name, "", $"at most {Most} {Entries}", Description,
        (text, out list) => TryParse(text, Most, ParseEntry, out list))
    where T : class
{
    /// <summary>Each entry has room for two DNS names.</summary>
    public override int Longest { get; init; } = Most * 512;

    internal override string? Refusal(string text)
    {
        string[] entries = Split(text);
        if (entries.Length > Most) return $"{Name} cannot have {entries.Length} entries; it takes {Expected}";
        if (entries.FirstOrDefault(entry => ParseEntry(Folded(entry)) is null) is not { } wrong) return null;

        // A password may contain the separator, so an entry alone may be a part of one.
        return $"{Name} cannot have the entry {Shown(text.Contains('@') ? text : wrong)}; it takes {Expected}";
    }

    private static string Folded(string entry)
    {
        int scheme = entry.IndexOf("://", StringComparison.Ordinal);
        int path = scheme < 0 ? -1 : entry.IndexOf('/', scheme + "://".Length);
        return path < 0 ? entry.ToLowerInvariant() : entry[..path].ToLowerInvariant() + entry[path..];
    }

    private static string[] Split(string text) => text.Split([',', ' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static bool TryParse(string text, int most, Func<string, T?> parseEntry, out ImmutableArray<T> list)
    {
        T?[] entries = [.. Split(text).Select(Folded).Select(parseEntry)];
        list = [.. entries.OfType<T>().Distinct()];
        return entries.Length <= most && !entries.Contains(null);
    }
}
