using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Returns;

/// <summary>The steps that restore machines from snapshots of their whole disks.</summary>
internal static class Snapshots
{
    /// <summary>Longer than a standby may lag, so that it has orders which a snapshot lacks.</summary>
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(Standby.StandbyLimits.LateAfterSeconds + 10);

    public static async Task<Incident> RestoreAsync(Stage stage, params Machine[] machines)
    {
        await stage.WorkAsync(stage.Rack.Machines);
        TimeSpan taken = Period.Now;
        MachineSnapshot[] snapshots = await Task.WhenAll(machines.Select(machine => machine.TakeSnapshotAsync()));
        TimeSpan end = Period.Now + Age;

        await stage.WorkAsync(stage.Rack.Machines);
        await stage.Desk.UntilAsync(() => Task.FromResult(IsServedAfter(stage, end) ? null : "the visitor gets no answer"));
        return await GoBackAsync(stage, snapshots, taken);
    }

    /// <summary>In that snapshot, the founder is the only queen, and its drone has no volume.</summary>
    public static async Task<Incident> RestoreFounderAsync(Stage stage)
    {
        await stage.WorkAsync(stage.Rack.Machines);
        return await GoBackAsync(stage, [stage.Founding], TimeSpan.Zero);
    }

    private static bool IsServedAfter(Stage stage, TimeSpan time) => stage.Shop.Visitor.Since(time).Any(visit => visit.Ok);

    private static async Task<Incident> GoBackAsync(Stage stage, MachineSnapshot[] snapshots, TimeSpan taken)
    {
        await stage.Shop.SettleAsync();
        Machine[] machines = [.. snapshots.Select(snapshot => snapshot.Machine)];
        stage.Desk.Machine = stage.Rack.Machines.Except(machines).FirstOrDefault() ?? machines[0];

        TimeSpan cut = Period.Now;
        await Rack.SufferAsync(machines, Trouble.PowerOff, () => Task.WhenAll(snapshots.Select(one => one.Machine.RestoreAsync(one))));
        return new Incident(cut) { Restored = machines, OrdersAtRiskFrom = machines.Contains(stage.Shop.Primary) ? taken : null };
    }
}
