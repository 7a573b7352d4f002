using Hive.TestKit;

namespace Hive.EndToEnd.Troubles;

/// <summary>Types a line that Hive has printed into a shell.</summary>
internal static class PrintedCommand
{
    /// <summary>A rollback asks before it writes, and here is no terminal.</summary>
    private const string Function = """
        profile=$1; hive() { [ "$1" != rollback ] || set -- "$@" --yes; "$0" --profile "$profile" "$@"; }
        """;

    public static async Task RunAsync(TestCluster cluster, string line) =>
        (await Tool.RunAsync("sh", ["-c", $"{Function}\n{line}", Tool.Hive, Path.Combine(cluster.Folder, "client.json")])).Must();

    /// <summary>The same in another network namespace.</summary>
    public static async Task RunAsync(string place, string profile, string line) =>
        (await Tool.RunAsync("nsenter", [$"--net={place}", "sh", "-c", $"{Function}\n{line}", Tool.Hive, profile])).Must();
}
