using Hive.Backups;
using Hive.Client.Connections;
using Hive.Commands.Health;
using Hive.Diagnoses;
using Hive.Terminal;

namespace Hive.Commands.Backup;

/// <summary>What <c>hive backup enable</c> says about a repository that works, but may not be what its user expects.</summary>
internal static class RepositoryWarnings
{
    /// <summary>Queens of earlier releases never look at the folder, so the wait has an end.</summary>
    private const int Questions = 12;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <param name="before">The record before the command.</param>
    public static void TellOfContent(KnownRepository? before, KnownRepository? now)
    {
        if (now?.Others is { } others) ConsoleReporter.Instance.Warn(others);
        if (before is null || before.Repository != now?.Repository || before.Id == now.Id) return;
        ConsoleReporter.Instance.Warn($"this is another repository than before, without the backups that {before.Queen} has written");
    }

    /// <summary>Waits until all queens have looked at the folder.</summary>
    public static async Task TellOfPlaceAsync(ClientProfile profile, CancellationToken cancellation)
    {
        RepositoryFacts? facts = await AskAsync(profile, cancellation);
        for (int asked = 1; asked < Questions && facts is { HaveAllLooked: false, SharesDisk: false, Sights.Count: > 1 }; asked++)
        {
            await Task.Delay(Pause, TimeProvider.System, cancellation);
            facts = await AskAsync(profile, cancellation);
        }
        foreach (Vital trouble in facts?.Judge() ?? []) ConsoleReporter.Instance.Warn($"{trouble.Found}; {trouble.Advice}");
    }

    private static async Task<RepositoryFacts?> AskAsync(ClientProfile profile, CancellationToken cancellation)
    {
        QueenRow[] queens = await StatusCommand.QueensAsync(profile, cancellation);
        return (await BackupReport.ReadAsync(profile, queens, cancellation)).Repository;
    }
}
