using System.Text;
using System.Text.RegularExpressions;

namespace Hive.Objects;

/// <summary>The path of an Ingress as a regular expression. It matches bytes from the start of a path, and ignores case.</summary>
public static class PathPattern
{
    /// <summary>Users of nginx rely on look-ahead, so the matcher backtracks and needs a bound.</summary>
    public static readonly TimeSpan MatchTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>nginx reads no longer word. .NET needs quadratic time and memory to read a pattern.</summary>
    private const int LongestPattern = 4096;
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Singleline;

    /// <summary>
    /// Null if the pattern is invalid or too long. Also null if it has POSIX classes or named groups,
    /// because .NET would read them otherwise than nginx does.
    /// </summary>
    public static Regex? TryRead(string path)
    {
        if (Encoding.UTF8.GetByteCount(path) > LongestPattern) return null;
        if (path.Contains("[:", StringComparison.Ordinal) && path.Contains(":]", StringComparison.Ordinal)) return null;
        try
        {
            var pattern = new Regex("^" + BytesOf(path), Options, MatchTimeout);
            return pattern.GetGroupNames().All(name => char.IsAsciiDigit(name[0])) ? pattern : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Matches all paths that start with the plain text at the start of a pattern.</summary>
    public static Regex OfLiteralStart(string path) => new("^" + string.Concat(LiteralStart(path).Take(LongestPattern)), Options);

    /// <summary>The plain text at the start of a pattern, as bytes.</summary>
    public static string LiteralStart(string path) =>
        BytesOf(string.Concat(path.TakeWhile(c => !@"\.[](){}|?*+^$".Contains(c, StringComparison.Ordinal))));

    /// <summary>One character for each byte of the text in UTF-8. Paths of requests are compared in this form.</summary>
    public static string BytesOf(string text) => Ascii.IsValid(text) ? text : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));
}
