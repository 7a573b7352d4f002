using System.Diagnostics;
using System.Text.Json;
using Hive.Configuration;

namespace Hive.Backups;

/// <summary>Runs <c>hive backup verify</c> in another process, because a second store would take the queen's memory.</summary>
internal static class ScheduledTrial
{
    /// <param name="scratch">Empty for the folder of <paramref name="restic"/>.</param>
    /// <param name="tell">Receives the present step.</param>
    public static async Task<TrialReport> RunAsync(
        Restic restic, string id, string scratch, Action<string> tell, CancellationToken cancellation)
    {
        ProcessStartInfo start = HiveProgram.Again(
            ["backup", "verify", id, "--scratch", scratch.Length > 0 ? scratch : restic.Folder, "--output", "json"]);
        restic.HandAccessTo(start);
        tell("verifying the backup");
        await using var trial = new HelperProcess(start, line =>
        {
            tell($"verifying the backup: {line}");
            return true;
        });
        string output = await trial.ReadOutputAsync(cancellation);
        int code = await trial.WaitAsync(cancellation);
        return code is 0 or 1 && output.Length > 0
            ? JsonSerializer.Deserialize(output, RecordJson.Default.TrialReport)!
            : new TrialReport(id, [new TrialPart("hive backup verify", Passed: false, $"it ended with {code}: {trial.Errors}")], [], null);
    }
}
