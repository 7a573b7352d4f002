namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>
/// Deploys an application whose manifests have the change of one seed from the start. If it does not serve,
/// <c>hive why</c> must be red. Deleting and applying the same manifests again must not count as a repair.
/// </summary>
internal sealed partial class Trial
{
    /// <summary>A program without a probe has two minutes for its start.</summary>
    private static readonly TimeSpan FirstStart = TimeSpan.FromMinutes(2);

    public async Task RunFirstAsync()
    {
        try
        {
            Change = await application.CreateChangedAsync();
            await WatchFirstAsync();
            if (Failure is not null && !Misses.ContainsKey(Miss.Unreported))
            {
                await application.CreateAgainAsync(Change);
                await WatchFirstAsync();
            }
        }
        catch (Exception failure) when (failure is TimeoutException or InvalidOperationException)
        {
            Note(Miss.NotRun, failure.Message);
        }
        await application.DeleteAsync();
    }

    private async Task WatchFirstAsync()
    {
        DateTimeOffset applied = Now;
        oracle.Restart();
        bool IsRed() => Now - applied > Lasting && _told.Any(one => one.IsRed);
        await UntilAsync(() => oracle.Works || (IsRed() && Now - applied > pace.Watch), () =>
        {
            if (_told.Any(one => one.IsCalledMended)) Note(Miss.FalseRepair, "nothing was mended");
            if (IsRed()) ReportedAfter ??= Now - applied;
        });
        if (oracle.Works) return;
        Failure = oracle.Problem;
        if (!IsRed()) Note(Miss.Unreported, $"nothing is red after {(FirstStart + pace.Report).TotalSeconds} s");
    }
}
