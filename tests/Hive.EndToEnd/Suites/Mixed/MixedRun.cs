using System.Text.Json.Nodes;
using Hive.EndToEnd.Failovers;
using Hive.EndToEnd.Outages.Suite;
using Hive.EndToEnd.Shop;
using Hive.EndToEnd.Shop.Steps;
using Hive.TestKit.Racks;
using Xunit;
using StandbyRecord = Hive.Objects.StandbyRecord;

namespace Hive.EndToEnd.Suites;

/// <summary>Plays steps of all suites beside the shop. After each round, the visitor and the databases judge.</summary>
/// <param name="noteDisturbance">Gets a line for each step that has needed its healing.</param>
internal sealed class MixedRun(BedContext context, Action<string> noteDisturbance) : ShopBed(context, OptionsOf(context))
{
    /// <summary>With this, about half of the timed faults end before their node is missed.</summary>
    private const string NodeTimeout = "15s";

    /// <summary>The next step begins after this time, even if the last one has not harmed a machine.</summary>
    private static readonly TimeSpan LongestLead = TimeSpan.FromSeconds(3);

    private OrderAudit Audit => field ??= new OrderAudit(Shop);

    public override async Task StartAsync()
    {
        await base.StartAsync();
        await Shop.SettleAsync();
        await Disasters.BackUpAsync(Owner);
    }

    public override async Task<Shortfall[]> PlayAsync(Round round)
    {
        StandbyRecord before = await Shop.SettleAsync();
        Context.Say($"the primary is {before.Primary}, and the standby is {before.Standby}");
        TimeSpan start = Period.Now;
        await (round.Moves is [var only] ? StepOf(only).MixAsync(TurnOf(only, isAlone: true)) : OverlapAsync(round));

        StandbyRecord after = await Shop.SettleAfterRebootsAsync();
        await Shop.UntilAsync(async () => await Visitor.FindWrongAnswerAsync(Owner.ExpectedAnswer) ?? await FindRedDiagnosisAsync());
        CheckVisits(round, Visitor.Since(start));
        await CheckOrdersAsync(round, before, after);
        await Audit.CheckDatabasesAsync();
        await Audit.RemoveDeletedAsync();
        await Shop.UntilAsync(Rack.View.StatesProblemAsync);
        var promises = new Promises(Rack.TakeFaults(), Rack.Options.Runtime);
        Assert.Empty(Rack.Machines.SelectMany(machine => machine.TakeCrashes()).Where(crash => !promises.Allow(crash)).ToArray());
        return [];
    }

    private static RackOptions OptionsOf(BedContext context) =>
        context.Call.RackOptions(context.Logs, NodeTimeout) with { DiskMebibytes = 1536, CanSlowSyncs = true };

    private static MixableStep StepOf(Move move) => (MixableStep)move.Step;

    private static bool MayBeDisturbed(Move move) => StepOf(move).Overlap == Overlap.WithTimedFaults;

    /// <summary>True if a fault may have caused the failure. The repetition of the step then decides.</summary>
    private static bool IsDisturbance(Exception failure) =>
        failure is InvalidOperationException or TimeoutException or IOException or HttpRequestException or Xunit.Sdk.XunitException;

    private Turn TurnOf(Move move, bool isAlone) => new(Shop, move.Seed!.Value, isAlone, Context.Say, Context.Cancellation);

    /// <summary>Each step begins while the one before it is under way. A disturbed step is repeated afterwards.</summary>
    private async Task OverlapAsync(Round round)
    {
        List<Task<Move?>> running = [];
        foreach (Move move in round.Moves)
        {
            Context.Say($"{move} begins");
            int faults = Rack.BegunFaults;
            TimeSpan begun = Period.Now;
            running.Add(TryAsync(move, round));
            await Poll.UntilAsync(() => Rack.BegunFaults > faults || Period.Now - begun > LongestLead, "the step is under way");
        }
        foreach (Move disturbed in (await Task.WhenAll(running)).OfType<Move>())
        {
            await Shop.UntilAsync(Rack.View.QueensProblemAsync);
            await Owner.UncordonAllAsync();
            await Shop.UntilAsync(Rack.View.NodesProblemAsync);
            await StepOf(disturbed).RepeatAloneAsync(TurnOf(disturbed, isAlone: true), Shop.SettleAfterRebootsAsync);
        }
    }

    /// <summary>Returns the move if it needs its healing.</summary>
    private async Task<Move?> TryAsync(Move move, Round round)
    {
        try
        {
            await StepOf(move).MixAsync(TurnOf(move, isAlone: false));
            return null;
        }
        catch (Exception failure) when (MayBeDisturbed(move) && IsDisturbance(failure))
        {
            Context.Say($"{move} is disturbed, and will run again alone: {failure.Message}");
            noteDisturbance($"disturbed in {round}: {move}: {failure.Message.Split('\n')[0]}");
            return move;
        }
    }

    private async Task<string?> FindRedDiagnosisAsync()
    {
        JsonNode? why = await Rack.View.GetAsync($"/hive/v1/why?namespace={Owner.Namespace}");
        if (why?["diagnoses"] is not JsonArray diagnoses) return "`why` does not answer";
        return diagnoses.FirstOrDefault(one => $"{one!["severity"]}" != "warning") is { } red ? $"`why` says {red.ToJsonString()}" : null;
    }

    private void CheckVisits(Round round, Visit[] visits)
    {
        Visit[] failed = [.. visits.Where(visit => !visit.Ok)];
        Context.Say($"{failed.Length} of {visits.Length} orders failed");
        bool mayFail = round.Moves.Any(move => StepOf(move).MayFailOrders);
        Assert.True(mayFail || failed.Length == 0, $"{round} may fail no order: {failed.FirstOrDefault()}");
    }

    /// <summary>Each order is in the database, or in the files that a failover has kept. Only a restore or an undo removes one.</summary>
    private async Task CheckOrdersAsync(Round round, StandbyRecord before, StandbyRecord after)
    {
        HashSet<int> unsaved = [.. Owner.LostTimes.SelectMany(Visitor.OrdersDuring)];
        Visit[] lost = [.. (await Audit.TakeLostAsync()).Where(visit => !unsaved.Contains(visit.Order))];
        Context.Say($"{lost.Length} acknowledged orders are missing");
        if (after.LastFailover is { } last && last != before.LastFailover)
        {
            await Audit.CheckKeptAsync(last.Epoch, lost, mayHaveFailedOverAgain: true);
            return;
        }
        bool isUndone = round.Moves.Any(move => StepOf(move).UndoesOrders);
        string numbers = string.Join(", ", lost.Select(visit => visit.Order));
        Assert.True(isUndone || lost.Length == 0, $"orders are lost without a failover: {numbers}");
    }
}
