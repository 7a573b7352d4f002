using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Shop.Steps;

/// <summary>The steps that leave the version as it is.</summary>
internal static class Upkeep
{
    public static async Task ChangeSecretAsync(Owner owner)
    {
        owner.SessionKey += "+";
        (await owner.ApplyAsync(owner.Release.Tag)).Must();
    }

    /// <summary>The Compose file gives the strategy Recreate. A manifest that is written by hand usually has the default one.</summary>
    public static async Task RestartDatabaseAsync(Owner owner)
    {
        await SetStrategyAsync(owner, "RollingUpdate");
        (await owner.RestartAsync("db")).Must();
        await SetStrategyAsync(owner, "Recreate");
    }

    /// <summary>The tag latest gives a pod the pull policy Always. It must start although no other node can send the image.</summary>
    public static Task RunOnLoneNodeAsync(Owner owner, Machine machine)
    {
        Machine[] others = [.. owner.Rack.Machines.Where(other => other != machine)];
        return others[0].SufferAsync(Trouble.DroneKilled, () => others[1].SufferAsync(Trouble.DroneKilled, RunAsync));

        Task RunAsync() => RunChoreAsync(owner, machine);
    }

    public static async Task RunChoreAsync(Owner owner, Machine machine)
    {
        string placement = $$"""--overrides={"spec": {"nodeName": "{{machine.Node}}"} }""";
        string[] pod = ["chore", "--image=shop:latest", "--restart=Never", "--rm", "--attach", placement];
        (await owner.Rack.KubectlAsync(null, ["run", "-n", Owner.Namespace, .. pod, "--command", "--", "sleep", "0"])).Must();
    }

    public static async Task DrainAsync(Owner owner, Machine machine)
    {
        (await owner.TypeAsync("node", "drain", machine.Node)).Must();
        (await owner.TypeAsync("node", "uncordon", machine.Node)).Must();
    }

    public static Task RebootAsync(Machine machine)
    {
        Task PowerOffAsync() => machine.SufferAsync(Trouble.PowerOff, () => Task.CompletedTask);
        Task StopQueenAsync() => machine.SufferAsync(Trouble.QueenStopped, PowerOffAsync);
        Task StopDroneAsync() => machine.SufferAsync(Trouble.DroneStopped, StopQueenAsync);
        return machine.SufferAsync(Trouble.ShuttingDown, StopDroneAsync);
    }

    public static Task CutPowerAsync(Owner owner, Machine machine) =>
        machine.SufferAsync(Trouble.PowerOff, () => UntilMissedAsync(owner, machine));

    /// <summary>Removes what an interrupted step may have left, and ships a good version.</summary>
    public static async Task TidyUpAsync(Owner owner)
    {
        if (owner.HasUnverifiedBackup) await Disasters.VerifyAsync(owner);
        (await owner.Rack.KubectlAsync(null, "delete", "namespace", Neighbours.EditorObjects.Namespace, "--ignore-not-found")).Must();
        (await owner.Rack.KubectlAsync(null, "delete", "pod/chore", "-n", Owner.Namespace, "--ignore-not-found")).Must();
        await SetStrategyAsync(owner, "Recreate");
        await owner.RepeatFailedPushesAsync();
        await Shipping.GoodAsync(owner, tag: null);
    }

    /// <summary>Waits until the node is not ready, and <c>why</c> names it.</summary>
    public static Task UntilMissedAsync(Owner owner, Machine machine) => Wait.UntilAsync(async () =>
    {
        ClusterView view = owner.Rack.View;
        view.Avoid(machine.Number);
        if (await view.GetAsync($"/api/v1/nodes/{machine.Node}") is not { } node || node.IsReady()) return $"{machine.Node} is ready";
        return $"{await view.GetAsync("/hive/v1/why")}".Contains(machine.Node, StringComparison.Ordinal) ? null : "`why` lacks the node";
    }, default);

    private static async Task SetStrategyAsync(Owner owner, string type)
    {
        string patch = $$"""{"spec": {"strategy": {"type": "{{type}}", "rollingUpdate": null} } }""";
        (await owner.Rack.KubectlAsync(null, "patch", "deployment/db", "-n", Owner.Namespace, "--type=merge", "-p", patch)).Must();
    }
}
