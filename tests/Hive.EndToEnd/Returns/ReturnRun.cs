using Hive.EndToEnd.Shop;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Returns;

/// <summary>Founds a cluster, lets two machines join, opens the shop, and runs steps.</summary>
internal sealed class ReturnRun(BedContext context)
    : ShopBed(context, context.Call.RackOptions(context.Logs, NodeTimeout) with { DiskMebibytes = 1024 })
{
    /// <summary>With this, a restored machine is back before a failover.</summary>
    private const string NodeTimeout = "30s";

    /// <summary>The founder from before the joins.</summary>
    private MachineSnapshot _founding = null!;

    private Desk Desk => field ??= new Desk(Rack, Context.Say, Context.Cancellation);

    private Stage Stage => field ??= new Stage(Shop, Desk, _founding, Address, Certificate);

    private Judge Judge => field ??= new Judge(Stage, Context.Say);

    public override async Task<Shortfall[]> PlayAsync(Round round)
    {
        var step = (ReturnStep)round.Moves.Single().Step;
        await Shop.SettleAsync();
        Context.Say($"the primary is {Shop.Primary.Node}, and the standby is {Shop.Standby.Node}");
        Incident incident = await step.RunAsync(Stage);
        await Judge.CheckAsync(incident);
        if (incident.AfterwardsAsync is null) return [];

        await incident.AfterwardsAsync();
        await Judge.CheckAsync(new Incident(Period.Now));
        return [];
    }

    protected override async Task StartClusterAsync()
    {
        await Rack.InstallFirstAsync();
        Machine founder = Rack.Machines[0];
        await Desk.UntilAsync(async () => await Desk.GetAsync($"/api/v1/nodes/{founder.Node}") is null ? "the founder has no node" : null);
        _founding = await founder.TakeSnapshotAsync();
        foreach (Machine machine in Rack.Machines.Skip(1)) await Joins.AddMachineAsync(Desk, machine, hasDrone: true);
        await Desk.UntilAsync(Rack.View.NodesProblemAsync);
    }

    protected override async Task<string> AskAsync(string command) => (await Desk.TypeAsync(command)).All;
}
