using System.Text.RegularExpressions;

namespace Hive.Objects;

/// <summary>
/// The command of a probe or a hook whose words are in a Secret, because they have a password. A variable
/// of the container gets them as a line for its shell. A drone reads them itself, so the image needs no
/// shell. Earlier drones and Kubernetes run the shell.
/// </summary>
/// <param name="Variable">The name of the variable, and its key in the Secret.</param>
public sealed partial record SecretCommand(string Secret, string Variable)
{
    private const string Shell = "/bin/sh", Mark = "hive.io/secret-command";

    /// <summary>A quote ends a quoted word in a shell, so it is written as this.</summary>
    private const string InnerQuote = @"'\''";

    /// <summary>The command that stands in the pod. The shell ignores the words after its script.</summary>
    public string[] Visible => [Shell, "-c", $"eval \"${Variable}\"", Mark, Secret, Variable];

    /// <summary>Returns null for an ordinary command.</summary>
    public static SecretCommand? Find(IReadOnlyList<string> command) =>
        command is [Shell, "-c", _, Mark, var secret, var variable] ? new(secret, variable) : null;

    public static string WriteLine(IEnumerable<string> words) =>
        "exec" + string.Concat(words.Select(word => $" '{word.Replace("'", InnerQuote, StringComparison.Ordinal)}'"));

    /// <summary>Returns null for a line that <see cref="WriteLine"/> has not written.</summary>
    public static string[]? ReadLine(string line)
    {
        static string Unquote(Match word) => word.Groups[1].Value.Replace(InnerQuote, "'", StringComparison.Ordinal);

        string[] words = [.. QuotedWord().Matches(line).Select(Unquote)];
        return words.Length > 0 && WriteLine(words) == line ? words : null;
    }

    [GeneratedRegex(@" '((?>[^']|'\\'')*)'")]
    private static partial Regex QuotedWord();
}
