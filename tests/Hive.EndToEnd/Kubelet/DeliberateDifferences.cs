using System.Text.RegularExpressions;

namespace Hive.EndToEnd.Kubelet;

/// <summary>The rules of <c>differences.txt</c>, which rewrite the lines of both nodes.</summary>
internal static class DeliberateDifferences
{
    private static readonly (Regex Pattern, string? Replacement)[] Rules =
    [
        .. from line in File.ReadLines(PodCase.PathOf("differences.txt"))
           where line.Length > 0 && line[0] != '#'
           let parts = line.Split(" =>")
           select (new Regex(parts[0]), parts.ElementAtOrDefault(1)?.TrimStart()),
    ];

    public static string[] Remove(string pod, string[] lines) => [.. lines.Select(line => Rewrite($"{pod} {line}")).OfType<string>()];

    /// <summary>Returns null if the line is not compared.</summary>
    private static string? Rewrite(string line)
    {
        foreach ((Regex pattern, string? replacement) in Rules)
        {
            if (replacement is not null) line = pattern.Replace(line, replacement);
            else if (pattern.IsMatch(line)) return null;
        }
        return line;
    }
}
