using System.Text.RegularExpressions;

namespace Hive.TestKit;

/// <summary>A fenced block of a page in Markdown.</summary>
/// <param name="Mark">The HTML comment on the line before the block. Empty if there is none.</param>
/// <param name="Language">The words behind the opening fence.</param>
public sealed partial record CodeBlock(string Mark, string Language, string Text)
{
    public string[] Lines => Text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public bool IsShell => Language.Split(' ')[0] == "sh";

    /// <param name="page">A path in the repository.</param>
    public static CodeBlock[] Read(string page) => Parse(File.ReadAllText(Path.Combine(Tool.Repository, page)));

    public static CodeBlock[] Parse(string text) =>
        [.. Fenced().Matches(text).Select(found => new CodeBlock(found.Groups[1].Value, found.Groups[2].Value, found.Groups[3].Value))];

    [GeneratedRegex(@"^(?: *<!-- ([^\n]*) -->\n+)? *```([^\n]*)\n(.*?)^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Fenced();
}
