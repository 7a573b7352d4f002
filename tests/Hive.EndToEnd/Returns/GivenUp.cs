using Hive.EndToEnd.Outages.Suite;
using Hive.EndToEnd.Shop.Steps;

namespace Hive.EndToEnd.Returns;

/// <summary>The steps in which the owner gives machines up, and they boot again with their disks.</summary>
internal static class GivenUp
{
    /// <summary>The machine with the orders survives, so the visitor goes on ordering in the recovered cluster.</summary>
    public static async Task<Incident> RecoverAsync(Stage stage, int newQueens)
    {
        Machine survivor = stage.Shop.Primary;
        Machine[] others = [.. stage.Rack.Machines.Where(machine => machine != survivor)];
        stage.Desk.Machine = survivor;
        await stage.WorkAsync(stage.Rack.Machines);

        TimeSpan cut = Period.Now;
        await Rack.SufferAsync(others, Trouble.PowerOff, async () =>
        {
            string recover = $"recover --name queen-{survivor.Number} --cluster '{survivor.Disk}/cluster.json' --yes";
            await survivor.SufferAsync(Trouble.QueenStopped, async () => (await stage.Desk.TypeAsync(recover)).Must());
            stage.Queens.RemoveAll(others.Contains);
            await stage.WorkAsync([survivor]);

            foreach (int place in Enumerable.Range(Rack.Spare, newQueens))
            {
                Machine machine = await stage.Rack.AddSpareAsync(place);
                await Joins.AddMachineAsync(stage.Desk, machine, hasDrone: false);
                stage.Queens.Add(machine);
            }
            await stage.WriteNoteAsync();
            await stage.Shop.UntilServingAsync();
        });
        return new Incident(cut) { GivenUp = others, AfterwardsAsync = newQueens > 0 ? null : () => AddAgainAsync(stage, others) };
    }

    /// <summary>The machine with the orders dies, and is removed as <c>docs/dead-machine.md</c> says.</summary>
    public static async Task<Incident> RemoveAsync(Stage stage)
    {
        Machine dead = stage.Shop.Primary;
        stage.Desk.Machine = stage.Shop.Standby;
        await stage.WorkAsync(stage.Rack.Machines);

        TimeSpan cut = Period.Now;
        await dead.SufferAsync(Trouble.PowerOff, async () =>
        {
            await Upkeep.UntilMissedAsync(stage.Shop.Owner, dead);
            await stage.Shop.UntilMovedAsync();
            (await stage.Desk.TypeAsync($"node remove {dead.Node}")).Must();
            (await stage.Desk.TypeAsync($"member remove queen-{dead.Number}")).Must();
            stage.Queens.Remove(dead);
            await stage.WorkAsync(stage.Queens);
        });
        await UntilRemovalIsKnownAsync(stage, dead);

        // Its files have the last orders. The manual's line for a drone that joined lets the owner fetch them.
        await dead.SufferAsync(Trouble.DroneStopped, () => Joins.RunLineAsync(stage.Desk, dead, "", $"--name {dead.Node}"));
        return new Incident(cut)
        {
            GivenUp = [dead],
            OrdersAtRiskFrom = cut - Judge.LongestLag,
            AfterwardsAsync = () => AddAgainAsync(stage, [dead]),
        };
    }

    /// <summary>The commands of <c>docs/restored-machine.md</c> for a machine that was given up.</summary>
    private static async Task AddAgainAsync(Stage stage, Machine[] machines)
    {
        foreach (Machine machine in machines)
        {
            string name = $"queen-{machine.Number}", host = Outages.Site.Address(machine.Number);
            string addresses = $"--peer {host}:{Rack.PeerPort} --etcd {host}:{Rack.EtcdPort} --api {host}:{Rack.ApiPort}";
            await machine.SufferAsync(Trouble.QueenStopped, async () =>
            {
                Directory.Move(Path.Combine(machine.Disk, name), Path.Combine(machine.Disk, name + ".old"));
                (await stage.Desk.TypeAsync(machine, $"member add {name} {addresses}")).Must();
            });
            await stage.Desk.UntilAsync(() => stage.Rack.View.VoterProblemAsync(machine.Number));
            stage.Queens.Add(machine);
        }
    }

    private static Task UntilRemovalIsKnownAsync(Stage stage, Machine machine) => stage.Desk.UntilAsync(async () =>
    {
        string log = await File.ReadAllTextAsync(Path.Combine(stage.Rack.Options.Logs, $"machine-{machine.Number}-drone.log"));
        string sinceBoot = log[log.LastIndexOf("\n== ", StringComparison.Ordinal)..];
        if (!sinceBoot.Contains("removed", StringComparison.Ordinal)) return $"{machine.Node} has not said that it was removed";
        return RunningPods.On(machine).Count > 0 ? $"{machine.Node} knows that it was removed, and still runs pods" : null;
    });
}
