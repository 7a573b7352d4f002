using Hive.Configuration;
using Hive.Platform.Programs;

namespace Hive.Installation;

/// <summary>Calls <c>systemctl</c>.</summary>
internal static class Systemctl
{
    /// <summary>A queen may read its log for a long time. systemd goes on with the start after this deadline.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromHours(1);

    /// <summary>True if this machine uses systemd.</summary>
    public static bool IsHere => Directory.Exists("/run/systemd/system");

    /// <exception cref="UsageException">systemctl failed. The message contains its output.</exception>
    public static async Task RunAsync(params string[] words)
    {
        (int code, _, string error) = await CallAsync(words);
        if (code == 0) return;
        throw new UsageException($"{ShellCommand.Cite($"systemctl {ShellCommand.OfArguments(words)}")} failed: {error.Trim()}");
    }

    /// <summary>Ends this machine's part in an upgrade. The pattern matches nothing where the units are missing.</summary>
    public static Task StopUpgradeAsync() => RunAsync("stop", "hive-upgrade.*");

    /// <summary>
    /// Instances of a template that are running or enabled, such as
    /// <c>hive-queen@queen-1.service</c>.
    /// </summary>
    public static async Task<IReadOnlyList<string>> InstancesAsync(string template)
    {
        string pattern = template.Replace("@", "@*", StringComparison.Ordinal);
        (_, string loaded, _) = await CallAsync("list-units", "--all", "--plain", "--no-legend", pattern);
        (_, string enabled, _) = await CallAsync("list-unit-files", "--plain", "--no-legend", pattern);
        return [.. new SortedSet<string>(
            (loaded + "\n" + enabled).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' ')[0])
                .Where(unit => unit != template && unit.Length > 0), StringComparer.Ordinal)];
    }

    private static async Task<(int Code, string Output, string Error)> CallAsync(params string[] words)
    {
        ProgramResult result = await ProgramRunner.RunAsync(new ProgramCall("systemctl", words, Deadline), CancellationToken.None);
        return (result.ExitCode ?? throw new UsageException(result.Error), result.Output, result.Error);
    }
}
