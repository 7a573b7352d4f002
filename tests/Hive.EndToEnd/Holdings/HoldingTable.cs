using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Holdings;

/// <summary>Reads the table of stored keys in the README of this folder, and compares it with the keys that Hive stores.</summary>
internal static partial class HoldingTable
{
    private static readonly string Page = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Holdings", "README.md");

    private static readonly string[] Prefixes =
    [
        .. File.ReadLines(Page)
            .Where(line => line.StartsWith("| `/", StringComparison.Ordinal))
            .SelectMany(row => Prefix().Matches(row.Split('|')[1]))
            .Select(prefix => prefix.Groups[1].Value),
    ];

    /// <summary>Fails if the table lacks one of these keys.</summary>
    public static void MustCover(IEnumerable<string> keys)
    {
        string[] unknown = [.. keys.Where(key => !Prefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal)))];
        string examples = string.Join(", ", unknown.DistinctBy(key => Path.GetDirectoryName(key)));
        Assert.True(unknown.Length == 0, $"give these keys a row in {Page}: {examples}");
    }

    [GeneratedRegex("`(/[^`]+)`")]
    private static partial Regex Prefix();
}
