using System.Text.Json.Nodes;
using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Shop;

/// <summary>Runs steps on one cluster. After each, the visitor, the databases and <c>hive why</c> must agree that the shop is well.</summary>
internal sealed class ShopRun(BedContext context) : ShopBed(context, OptionsOf(context))
{
    protected override string VolumeOptions => "";

    protected override TimeSpan VisitorPatience => Context.Call.IsPatient ? Poll.Limit / 2 : Caller.Timeout;

    public override async Task StartAsync()
    {
        await base.StartAsync();
        await CheckAsync(mustServeAtOnce: true);
    }

    public override async Task<Shortfall[]> PlayAsync(Round round)
    {
        Move move = round.Moves.Single();
        var step = (ShopStep)move.Step;
        TimeSpan start = Period.Now;
        await step.RunAsync(Owner, move.Seed!.Value);
        await CheckAsync(step.EndsServing);
        CheckCost(step, Visitor.Since(start));
        return [];
    }

    public override Task FinishAsync()
    {
        // The other runtimes keep the data of their engine on the same disk.
        if (Rack.Options.Runtime == Runtime.Process) Fates.FateTable.MustCover(Rack.Machines);
        return Task.CompletedTask;
    }

    private static RackOptions OptionsOf(BedContext context) =>
        context.Call.RackOptions(context.Logs) with { Program = context.Call.Get(ShopSuite.Servers) ?? Tool.Hive, Client = Tool.Hive };

    private static bool IsRolledOut(JsonNode workload) => ((string[])["replicas", "updatedReplicas", "readyReplicas"])
        .All(count => (int?)workload["status"]?[count] == (int?)workload["spec"]!["replicas"]);

    private async Task<string?> HealthProblemAsync()
    {
        ClusterView view = Rack.View;
        JsonNode? workloads = await view.GetAsync($"/apis/apps/v1/namespaces/{Owner.Namespace}/deployments");
        if (workloads?.Items().All(IsRolledOut) != true) return "a Deployment lacks ready pods";
        JsonNode? why = await view.GetAsync($"/hive/v1/why?namespace={Owner.Namespace}");
        if ($"{why?["verdict"]}" != "healthy") return $"`why` says {why?.ToJsonString()}";
        return await view.NodesProblemAsync() ?? await view.QueensProblemAsync();
    }

    private async Task CheckAsync(bool mustServeAtOnce)
    {
        if (mustServeAtOnce) await Visitor.MustBeServedAsync(Owner.ExpectedAnswer);
        Task<string?> VisitProblemAsync() => Visitor.FindWrongAnswerAsync(Owner.ExpectedAnswer);
        await Wait.UntilAsync(
            async () => await HealthProblemAsync() ?? await VisitProblemAsync() ?? await HealthProblemAsync(), Context.Cancellation);

        int[] lost = [.. (await Visitor.LostOrdersAsync()).Except(Owner.LostTimes.SelectMany(Visitor.OrdersDuring))];
        Assert.True(lost.Length == 0, $"acknowledged orders are lost: {string.Join(", ", lost)}");
        ToolResult check = await Rack.KubectlAsync(null, "exec", "-n", Owner.Namespace, "deployment/worker", "--", "shop", "check");
        Assert.Equal("ok", check.Must().Output.Trim());
        Assert.Empty(Rack.Machines.SelectMany(machine => machine.TakeCrashes()));
    }

    private void CheckCost(ShopStep step, Visit[] visits)
    {
        Visit[] failed = [.. visits.Where(visit => !visit.Ok)];
        Context.Say($"{failed.Length} of {visits.Length} orders failed");
        if (failed.Length == 0) return;
        double seconds = (failed[^1].At - failed[0].At).TotalSeconds;
        bool isAllowed = step.OutageSeconds > 0 && (Context.Call.IsPatient || seconds <= step.OutageSeconds);
        Assert.True(isAllowed, $"orders failed for {seconds:0.0} s, and {step.Name} may cost {step.OutageSeconds} s: {failed[0].Text}");
    }
}
