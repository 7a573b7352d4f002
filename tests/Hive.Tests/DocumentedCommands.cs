using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Hive.Tests;

/// <summary>Compares the <c>hive</c> commands of a page with the real command line, without running them.</summary>
internal static partial class DocumentedCommands
{
    /// <summary>The arguments of each command in a code block. Each must be complete.</summary>
    public static string[] InBlocks(string page) => [.. Block().Matches(page)
        .SelectMany(block => Line().Matches(block.Groups[1].Value.Replace("\\\n", "", StringComparison.Ordinal)))
        .Select(line => line.Groups[1].Value.Trim())];

    /// <summary>The arguments of each command in a sentence or a table. These may leave out what the command requires.</summary>
    public static string[] InText(string page) => [.. Span().Matches(Block().Replace(page, "")).Select(span => span.Groups[1].Value)];

    /// <summary>Returns null if the command line accepts these arguments.</summary>
    public static string? FindProblem(string arguments, bool isComplete)
    {
        string[] words = [.. Word().Matches(arguments).Select(word => word.Value.Trim('\'', '"', '[', ']'))];
        if (words is ["help", .. var about]) (words, isComplete) = (about, false);
        ParseResult parsed = HiveCommandLine.Create().Parse(words);
        string? problem = FindUnknownWord(parsed, words);
        if (isComplete && parsed.Errors.Count > 0) problem ??= parsed.Errors[0].Message;
        return problem is null ? null : $"hive {arguments}: {problem}";
    }

    private static string? FindUnknownWord(ParseResult parsed, string[] words)
    {
        var options = new HashSet<string>(StringComparer.Ordinal);
        for (SymbolResult? at = parsed.CommandResult; at is CommandResult command; at = at.Parent)
        {
            IEnumerable<Option> valid = command.Command.Options.Where(option => option.Recursive || command == parsed.CommandResult);
            options.UnionWith(valid.SelectMany(option => option.Aliases.Append(option.Name)));
        }
        // An argument takes any word, so the parser does not report a misspelt option.
        string? unknown = words.TakeWhile(word => word != "--").Where(word => word is ['-', '-' or >= 'A', ..])
            .FirstOrDefault(word => !options.Contains(word.Split('=')[0]));
        if (unknown is not null) return $"there is no option {unknown}";
        // A word in capitals is a placeholder.
        return parsed.UnmatchedTokens.FirstOrDefault(word => char.IsAsciiLetterLower(word[0])) is { } extra
            ? $"there is no command or argument {extra}"
            : null;
    }

    [GeneratedRegex(@"^ *```.*?\n(.*?)^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    /// <summary>A command after a prompt, variables or the word "undo", up to a comment, a pipe or a redirection.</summary>
    [GeneratedRegex(@"^ *(?:\$ |undo +|(?:\w+=\S+ )+)?hive ([^#|>;\n]+)", RegexOptions.Multiline)]
    private static partial Regex Line();

    [GeneratedRegex(@"`hive ([^`|>\\]+)[^`]*`")]
    private static partial Regex Span();

    [GeneratedRegex("""'[^']*'|"[^"]*"|\S+""")]
    private static partial Regex Word();
}
