using Hive.EndToEnd.Shop.Steps;
using Hive.TestKit;
using Hive.TestKit.Racks;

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
            string recover = $"recover --name queen-{survivor.Number} --cluster /etc/hive/cluster.json --yes";
            (await stage.Desk.RunAsync(survivor, $"systemctl stop {Units.QueenOf(survivor)}")).Must();
            (await stage.Desk.TypeAsync(recover)).Must();
            (await stage.Desk.RunAsync(survivor, $"systemctl start {Units.QueenOf(survivor)}")).Must();
            stage.Queens.RemoveAll(others.Contains);
            await stage.WorkAsync([survivor]);

            foreach (int place in Enumerable.Range(Rack.Spare, newQueens))
            {
                Machine machine = await stage.Rack.StartSpareAsync(place);
                await Joins.AddMachineAsync(stage.Desk, machine, hasDrone: false);
                stage.Queens.Add(machine);
            }
            await stage.WriteNoteAsync();
            await stage.Shop.UntilServingAsync();
        });
        return new Incident(cut) { GivenUp = others, AfterwardsAsync = newQueens > 0 ? null : () => AddAgainAsync(stage, others) };
    }

    /// <summary>The machine with the orders dies, and is removed as <c>docs/restore.md</c> says.</summary>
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
        await stage.Desk.UntilAsync(() => Task.FromResult(FindUnnoticedRemoval(stage, dead)));

        // Its files have the last orders. The manual's line for a drone that joined lets the owner fetch them.
        await Joins.RunLineAsync(stage.Desk, dead, "", $"--name {dead.Node}");
        return new Incident(cut)
        {
            GivenUp = [dead],
            OrdersAtRiskFrom = cut - Judge.LongestLag,
            AfterwardsAsync = () => AddAgainAsync(stage, [dead]),
        };
    }

    /// <summary>Runs the manual's lines for a machine that was given up, with the machine's own name and address.</summary>
    private static async Task AddAgainAsync(Stage stage, Machine[] machines)
    {
        CodeBlock block = CodeBlock.Read("docs/restored-machine.md").Single(block => block.Mark == $"run by {nameof(GivenUp)}");
        foreach (Machine machine in machines)
        {
            // `hive member remove` tells the owner to do this.
            (await stage.Desk.RunAsync(machine, $"systemctl disable --now {Units.QueenOf(machine)}")).Must();
            foreach (string line in block.Lines)
            {
                string own = line
                    .Replace("queen-2", $"queen-{machine.Number}", StringComparison.Ordinal)
                    .Replace("10.0.0.2", Site.Address(machine.Number), StringComparison.Ordinal);
                (await stage.Desk.RunAsync(machine, own)).Must();
            }
            await stage.Desk.UntilAsync(() => stage.Rack.View.VoterProblemAsync(machine.Number));
            (await stage.Desk.RunAsync(machine, $"systemctl is-enabled {Units.QueenOf(machine)}")).Must();
            stage.Queens.Add(machine);
        }
    }

    private static string? FindUnnoticedRemoval(Stage stage, Machine machine)
    {
        bool hasNoticed = stage.Units.ReadSinceBoot(machine).Contains($"Node {machine.Node} was removed", StringComparison.Ordinal);
        if (!hasNoticed) return $"{machine.Node} has not said that it was removed";
        return RunningPods.On(machine).Count > 0 ? $"{machine.Node} knows that it was removed, and still runs pods" : null;
    }
}
