using System.Text.RegularExpressions;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Returns;

/// <summary>Checks that "All N queens work" means one leader and one history.</summary>
internal static partial class QueenCheck
{
    /// <summary>Runs <c>hive status</c>. Fails if it gives that verdict, and the verdict is false.</summary>
    /// <param name="isDue">If true, it must give that verdict.</param>
    public static async Task CheckVerdictAsync(Stage stage, bool isDue)
    {
        ToolResult status = await stage.Desk.TypeAsync("status");
        string verdict = stage.Queens.Count switch
        {
            1 => "The only queen works",
            2 => "Both queens work",
            int count => $"All {count} queens work",
        };
        bool isGiven = status.Output.Contains(verdict, StringComparison.Ordinal);
        Assert.True(isGiven || !isDue, $"`hive status` does not say \"{verdict}\": {status.All}");
        if (!isGiven) return;

        Assert.True(LeaderRow().Count(status.Output) == 1, $"\"{verdict}\" stands above no leader or several: {status.All}");
        string note = await stage.WriteNoteAsync();
        foreach (Machine machine in stage.Queens)
        {
            (bool ok, string text) = await stage.Rack.View.AskAsync(machine.Number, $"{Stage.Notes}/{note}");
            bool lacksNote = !ok && text.Contains("NotFound", StringComparison.Ordinal);
            Assert.False(lacksNote, $"after \"{verdict}\", queen-{machine.Number} lacks a write that another queen has acknowledged");
        }
    }

    /// <summary>Null if each queen of the cluster has a vote and a leader, and each one that was given up has stopped in order.</summary>
    public static async Task<string?> FindProblemAsync(Stage stage, Incident incident)
    {
        Machine? running = incident.GivenUp.FirstOrDefault(machine => !stage.Units.HasQueenEnded(machine));
        if (running is not null) return $"queen-{running.Number} was given up, and has not stopped";
        foreach (Machine machine in stage.Queens)
        {
            if (await stage.Rack.View.VoterProblemAsync(machine.Number) is { } problem) return problem;
        }
        return null;
    }

    /// <summary>Waits until all queens have a new write.</summary>
    public static async Task UntilOneHistoryAsync(Stage stage)
    {
        string path = $"{Stage.Notes}/{await stage.WriteNoteAsync()}";
        foreach (int queen in stage.Queens.Select(machine => machine.Number))
        {
            await stage.Desk.UntilAsync(async () =>
                await stage.Rack.View.GetAsync(queen, path) is null ? $"queen-{queen} lacks {path}" : null);
        }
    }

    /// <summary>True if a file in this folder has the note.</summary>
    public static async Task<bool> HasNoteAsync(string folder, string note) =>
        (await Tool.RunAsync("grep", ["-rqF", note, folder])).ExitCode == 0;

    [GeneratedRegex(@"^\S+ +https://\S+ +leader ", RegexOptions.Multiline)]
    private static partial Regex LeaderRow();
}
