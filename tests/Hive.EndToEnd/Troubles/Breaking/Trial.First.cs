using Hive.TestKit;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>
/// Deploys an application whose manifests have the change of one seed from the start. If it does not serve,
/// <c>hive why</c> must be red, and each command that it prints must do its job. Deleting and applying
/// the same manifests again must not count as a repair. With the right manifests, nothing stays red.
/// </summary>
internal sealed partial class Trial
{
    private static readonly string[] ReadingCommands = ["hive logs ", "hive describe ", "hive why "];

    /// <summary>The number of printed commands that were run.</summary>
    public int Typed { get; private set; }

    /// <summary>What <c>hive why</c> gave as the causes of a first deployment's failure.</summary>
    public string? Causes { get; private set; }

    /// <param name="shell">Runs a command line as the owner.</param>
    public async Task RunFirstAsync(Func<string, Task<ToolResult>> shell)
    {
        try
        {
            Change = await application.CreateChangedAsync();
            await RepeatAndCorrectAsync(Change, shell);
        }
        catch (Exception failure) when (failure is TimeoutException or InvalidOperationException)
        {
            Note(Miss.NotRun, failure.Message);
        }
        await application.DeleteAsync();
    }

    private async Task RepeatAndCorrectAsync(Change mistake, Func<string, Task<ToolResult>> shell)
    {
        if (!await FailsAndIsToldAsync()) return;
        await application.CreateAgainAsync(mistake, isCorrected: false);
        if (!await FailsAndIsToldAsync() || await TypeRemediesAsync(shell)) return;
        await application.CreateAgainAsync(mistake, isCorrected: true);
        if (await RecoversAsync()) return;
        Note(oracle.Works ? Miss.FalseAlarm : Miss.NotRun, "with the right manifests");
    }

    private async Task<bool> FailsAndIsToldAsync()
    {
        DateTimeOffset applied = Now;
        oracle.Restart();
        bool IsTold() => Now - applied > Lasting && _told.Any(Explains);
        bool KeepsFailing() => oracle.FailsSince is not null && Now - applied > pace.Watch;
        await UntilAsync(() => oracle.Works || (IsTold() && KeepsFailing()), () =>
        {
            if (_told.Any(one => one.IsCalledMended)) Note(Miss.FalseRepair, "nothing was mended");
            if (IsTold()) ReportedAfter ??= Now - applied;
        });
        if (oracle.Works) return false;
        Failure = oracle.Problem;
        Causes ??= string.Join(" | ", _told.Where(Explains).Select(one => one.Cause));
        if (!IsTold()) Note(Miss.Unreported, $"nothing is red after {pace.Recovery.TotalSeconds} s");
        return IsTold();
    }

    /// <summary>Returns true if a command has changed the application. It must then serve.</summary>
    private async Task<bool> TypeRemediesAsync(Func<string, Task<ToolResult>> shell)
    {
        string[] commands = [.. _told.Where(Explains).Select(one => one.Command).OfType<string>().Distinct()];
        foreach (string command in commands)
        {
            ToolResult result = await shell(command.Replace("hive rollback ", "hive rollback --yes ", StringComparison.Ordinal));
            Typed++;
            if (result.ExitCode != 0) Note(Miss.BadRemedy, $"{command}: {result.All}");
        }
        bool hasWritten = !commands.All(command => ReadingCommands.Any(start => command.StartsWith(start, StringComparison.Ordinal)));
        if (hasWritten && !await RecoversAsync()) Note(Miss.BadRemedy, $"it still fails after {string.Join("; ", commands)}");
        return hasWritten;
    }

    private bool Explains(Told told) =>
        told.IsRed || (Change is { MovesPath: true } && told.Id.StartsWith("route-fails:", StringComparison.Ordinal));

    private Task<bool> RecoversAsync()
    {
        oracle.Restart();
        return UntilAsync(() => oracle.Works && !_told.Any(one => one.IsRed));
    }
}
