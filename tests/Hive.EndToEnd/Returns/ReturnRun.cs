using System.Security.Cryptography.X509Certificates;
using Hive.EndToEnd.Failovers;
using Hive.EndToEnd.Outages.Suite;
using Hive.EndToEnd.Shop;

namespace Hive.EndToEnd.Returns;

/// <summary>Founds a cluster, lets two machines join, opens the shop, and runs steps.</summary>
internal sealed class ReturnRun(RackOptions options, Action<string> say)
{
    /// <summary>These steps are about data. So a slow answer on a busy machine is no failure.</summary>
    public static readonly TimeSpan VisitorPatience = TimeSpan.FromSeconds(15);

    public int Passed { get; private set; }

    /// <summary>Takes each step that has passed from the queue. Throws at the first broken promise.</summary>
    public async Task RunAsync(Queue<ReturnStep> steps, CancellationToken cancellation)
    {
        Needs.Installed("runc", "sqlite3", "/usr/lib/postgresql", "btrfs");
        await using var rack = new Rack(options, say);
        var desk = new Desk(rack, say, cancellation);
        MachineSnapshot founding = await BuildClusterAsync(rack, desk);

        using var owner = new Owner(rack, say) { VolumeOptions = "{x-hive: {class: standby, size: 200m}}" };
        System.Net.IPAddress address = await Shop.Steps.AddressMoves.SetUpAsync(owner);
        using X509Certificate2 certificate = await owner.OpenShopAsync();
        await using var visitor = new Visitor(rack.Site, address, certificate, VisitorPatience);
        var stage = new Stage(new StandbyShop(owner, visitor, cancellation), desk, founding, address, certificate);
        try
        {
            await PlayAsync(stage, steps);
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            say(failure.Message);
            foreach (string command in (string[])["status", "why -A", "volume list", "get pods -A -o wide"])
            {
                say((await desk.TypeAsync(command)).All);
            }
            throw;
        }
    }

    /// <summary>Returns a snapshot of the founder from before the joins.</summary>
    private static async Task<MachineSnapshot> BuildClusterAsync(Rack rack, Desk desk)
    {
        await rack.InstallFirstAsync();
        Machine founder = rack.Machines[0];
        await desk.UntilAsync(async () => await desk.GetAsync($"/api/v1/nodes/{founder.Node}") is null ? "the founder has no node" : null);
        MachineSnapshot founding = await founder.TakeSnapshotAsync();
        foreach (Machine machine in rack.Machines.Skip(1)) await Joins.AddMachineAsync(desk, machine, hasDrone: true);
        await desk.UntilAsync(rack.View.NodesProblemAsync);
        return founding;
    }

    private async Task PlayAsync(Stage stage, Queue<ReturnStep> steps)
    {
        var judge = new Judge(stage, say);
        while (steps.TryPeek(out ReturnStep? step))
        {
            await stage.Shop.SettleAsync();
            say($"== {step.Name}, with the primary {stage.Shop.Primary.Node} and the standby {stage.Shop.Standby.Node}");
            Incident incident = await step.RunAsync(stage);
            await judge.CheckAsync(incident);
            if (incident.AfterwardsAsync is not null)
            {
                await incident.AfterwardsAsync();
                await judge.CheckAsync(new Incident(Period.Now));
            }
            say($"passed: {step.Name}");
            Passed++;
            if (steps.Dequeue().IsLast) return;
        }
    }
}
