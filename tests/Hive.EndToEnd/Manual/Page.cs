using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Manual;

/// <summary>
/// A page whose blocks marked <c>sh</c> are commands, and whose blocks marked <c>text</c> are lines
/// that these commands print. In such a line, three dots stand for any text.
/// </summary>
internal static partial class Page
{
    /// <summary>Runs the commands as one script, and compares their output with the page.</summary>
    public static async Task RunAsync(string page, string folder, IReadOnlyDictionary<string, string> environment)
    {
        string text = await File.ReadAllTextAsync(Path.Combine(Tool.Repository, page));
        string[] expected = Blocks(text, "text").Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.NotEmpty(expected);

        // A failed command must not leave the page's background jobs running.
        string script = "trap 'jobs -p | xargs -r kill' EXIT\n" + Blocks(text, "sh");
        ToolResult result = await RunWithLogsAsync(script, folder, environment);

        Assert.True(result.ExitCode == 0, result.All);
        foreach (string line in expected)
        {
            string pattern = string.Join(".*", line.Split("...").Select(part => Regex.Escape(part.Trim())));
            Assert.True(Regex.IsMatch(result.Output, $"^{pattern}$", RegexOptions.Multiline), $"no line \"{line}\" in: {result.All}");
        }
    }

    /// <summary>If the script does not end, the logs of its background jobs tell why.</summary>
    private static async Task<ToolResult> RunWithLogsAsync(string script, string folder, IReadOnlyDictionary<string, string> environment)
    {
        try
        {
            return await Tool.RunAsync("bash", ["-e", "-c", script], environment, folder: folder);
        }
        catch (TimeoutException late)
        {
            IEnumerable<string> logs = Directory.GetFiles(folder, "*.log").Select(log => $"{log}:\n{File.ReadAllText(log)}");
            throw new TimeoutException(string.Join('\n', logs.Prepend(late.Message)), late);
        }
    }

    private static string Blocks(string text, string language) =>
        string.Concat(Block().Matches(text).Where(block => block.Groups[1].Value == language).Select(block => block.Groups[2].Value));

    [GeneratedRegex(@"^```(\w+)\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();
}
