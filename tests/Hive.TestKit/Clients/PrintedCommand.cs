namespace Hive.TestKit;

/// <summary>Types a line that Hive has printed into a shell.</summary>
public static class PrintedCommand
{
    /// <summary>A rollback and a recovery ask before they write, and here is no terminal.</summary>
    private const string Function = """
        profile=$1
        hive() {
          case $1 in rollback | recover) set -- "$@" --yes ;; esac
          case $1 in certs | recover) "$0" "$@" ;; *) "$0" --profile "$profile" "$@" ;; esac
        }
        """;

    /// <summary>Fails if the line fails.</summary>
    public static async Task<ToolResult> RunAsync(
        TestCluster cluster, string line, IReadOnlyDictionary<string, string>? variables = null) =>
        (await TryAsync(cluster, line, variables)).Must();

    /// <summary>The same in another network namespace.</summary>
    public static async Task RunAsync(string place, string profile, string line) =>
        (await Tool.RunAsync("nsenter", [$"--net={place}", "sh", "-c", $"{Function}\n{line}", Tool.Hive, profile])).Must();

    public static Task<ToolResult> TryAsync(TestCluster cluster, string line, IReadOnlyDictionary<string, string>? variables = null) =>
        Tool.RunAsync("sh", ["-c", $"{Function}\n{line}", Tool.Hive, Path.Combine(cluster.Folder, "client.json")], variables);

    /// <summary>Returns the one command in backticks that has this begin, with values in place of its placeholders.</summary>
    public static string Find(string text, string begin, params (string Placeholder, string Value)[] values)
    {
        string command = text.Split('`').SingleOrDefault(part => part.StartsWith(begin, StringComparison.Ordinal))
            ?? throw new InvalidOperationException($"there is no `{begin}` in: {text}");
        string[] words = command.Split(' ');
        foreach ((string placeholder, string value) in values)
        {
            int index = Array.IndexOf(words, placeholder);
            if (index < 0) throw new InvalidOperationException($"there is no {placeholder} in: {command}");
            words[index] = value;
        }
        return string.Join(' ', words);
    }
}
