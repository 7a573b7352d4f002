using Hive.EndToEnd.Shop;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;
using Xunit;
using StandbyFailover = Hive.Objects.StandbyFailover;
using StandbyRecord = Hive.Objects.StandbyRecord;

namespace Hive.EndToEnd.Failovers;

/// <summary>After each step, the databases must be sound, and Hive must have named a moment before each lost order.</summary>
internal sealed class SecondFaultRun(BedContext context, int ballastMebibytes)
    : ShopBed(context, context.Call.RackOptions(context.Logs) with { DiskMebibytes = 1536 + (3 * ballastMebibytes) })
{
    private static readonly TimeSpan LongestStep = TimeSpan.FromMinutes(30);

    protected override string VolumeOptions => $"{{x-hive: {{class: standby, size: {200 + (2 * ballastMebibytes)}m}}}}";

    private OrderAudit Audit => field ??= new OrderAudit(Shop);

    public override async Task<Shortfall[]> PlayAsync(Round round)
    {
        Move move = round.Moves.Single();
        StandbyRecord before = await Shop.SettleAsync();
        Context.Say($"the primary is {before.Primary}, and the standby is {before.Standby}");

        Task step = ((SecondFaultStep)move.Step).RunAsync(Shop, move.Seed!.Value, Context.Say);
        List<StandbyFailover?> seen = await WatchFailoversAsync(step);
        seen.Add((await Shop.SettleAfterRebootsAsync()).LastFailover);
        StandbyFailover[] stated = [.. seen.OfType<StandbyFailover>().Distinct().Where(one => one != before.LastFailover)];

        Visit[] lost = await Audit.TakeLostAsync();
        Context.Say($"{move}: {stated.Length} failovers, and {lost.Length} orders are lost");
        foreach (Visit visit in lost) CheckLossIsStated(visit, stated);
        await Audit.CheckDatabasesAsync();
        if (stated is [.., var last]) await Audit.CheckKeptAsync(last.Epoch, lost, mayHaveFailedOverAgain: true);
        await Audit.RemoveDeletedAsync();
        return [];
    }

    /// <summary>The record has only the last failover, so this reads it while the step runs.</summary>
    private async Task<List<StandbyFailover?>> WatchFailoversAsync(Task step)
    {
        List<StandbyFailover?> seen = [];
        async Task<string?> LookAsync()
        {
            seen.Add((await Shop.RecordAsync())?.LastFailover);
            return step.IsCompleted ? null : "the step does not end";
        }

        await Wait.UntilAsync(LookAsync, Context.Cancellation, LongestStep);
        await step;
        return seen;
    }

    /// <summary>The visitor begins an order only after the answer to the one before it.</summary>
    private void CheckLossIsStated(Visit visit, StandbyFailover[] stated)
    {
        TimeSpan answered = Visitor.Since(visit.At).First(next => next.Order > visit.Order).At;
        long answeredAt = (DateTimeOffset.UtcNow - (Period.Now - answered)).ToUnixTimeSeconds();
        bool Covers(StandbyFailover failover) =>
            failover.BackTo.UnixSeconds <= answeredAt && answeredAt <= failover.UnixSeconds + LongPatience.TotalSeconds;

        string named = string.Join<StandbyFailover>(", ", stated);
        Assert.True(stated.Any(Covers), $"the order {visit.Order} of {answeredAt} is lost, but Hive has named only {named}");
    }
}
