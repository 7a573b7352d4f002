using Hive.EndToEnd.Shop;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;
using Xunit;
using StandbyRecord = Hive.Objects.StandbyRecord;

namespace Hive.EndToEnd.Failovers;

/// <summary>Runs steps on one cluster. A step that is only too slow counts as failed, and the cluster stays in use.</summary>
internal sealed class FailoverRun(BedContext context)
    : ShopBed(context, context.Call.RackOptions(context.Logs) with { DiskMebibytes = 1024 })
{
    protected override TimeSpan VisitorPatience => Context.Call.IsPatient ? LongPatience : Caller.Timeout;

    private OrderAudit Audit => field ??= new OrderAudit(Shop);

    public override async Task<Shortfall[]> PlayAsync(Round round)
    {
        Move move = round.Moves.Single();
        var step = (FailoverStep)move.Step;
        StandbyRecord before = await Shop.SettleAsync();
        Context.Say($"the primary is {before.Primary}, and the standby is {before.Standby}");
        TimeSpan start = Period.Now;
        await step.RunAsync(Shop);
        StandbyRecord after = await Shop.SettleAsync();

        double outage = Visitor.LongestPauseSince(start).TotalSeconds;
        Visit[] lost = await Audit.TakeLostAsync();
        double loss = lost.Length == 0 ? 0 : (lost[^1].At - lost[0].At).TotalSeconds;
        string cost = $"{step.Name}: no order for {outage:0.0} s; {lost.Length} orders of {loss:0.0} s are lost";
        Context.Say(cost);

        Assert.True(step.LossSeconds > 0 || lost.Length == 0, $"{step.Name} may lose no order");
        await Audit.CheckDatabasesAsync();
        if (after.LastFailover is { } last && last != before.LastFailover) await Audit.CheckKeptAsync(last.Epoch, lost);
        await Audit.RemoveDeletedAsync();
        Assert.Empty(Rack.Machines.SelectMany(machine => machine.TakeCrashes()));

        bool isInTime = Context.Call.IsPatient || (outage <= step.OutageSeconds && loss <= step.LossSeconds);
        return isInTime ? [] : [new Shortfall(move, $"{cost}. The limits are {step.OutageSeconds} s and {step.LossSeconds} s")];
    }
}
