using System.Net;
using System.Text.Json.Nodes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Shop.Steps;

/// <summary>The steps that hit the machine which holds the one address. They spare the database, which has a single copy.</summary>
internal static class AddressMoves
{
    public const int BackWithinSeconds = 6;
    private const string Address = "10.217.0.200";

    /// <summary>Returns the visitor's address. Earlier releases lack the setting, so it is then that of the first machine.</summary>
    public static async Task<IPAddress> SetUpAsync(Owner owner)
    {
        if (owner.Rack.Options.Program != Tool.Hive) return IPAddress.Parse(Site.Address(1));
        (await owner.TypeAsync("config", "set", "ingressAddress", Address)).Must();
        return IPAddress.Parse(Address);
    }

    public static async Task DrainAsync(Owner owner)
    {
        Machine holder = await HolderWithoutDatabaseAsync(owner);
        using var caller = new Caller(owner.Rack.Site);
        string health = $"http://{Site.Address(holder.Number)}/.well-known/hive-ingress-health";
        Assert.True((await caller.AskAsync(health)).Ok);

        (await owner.TypeAsync("node", "drain", holder.Node)).Must();
        await UntilHeldAsync(owner, machine => machine != holder);
        await Poll.UntilAsync(async () => !(await caller.AskAsync(health)).Ok, "the drained node fails its health check");
        (await owner.TypeAsync("node", "uncordon", holder.Node)).Must();
    }

    public static async Task CutPowerAsync(Owner owner)
    {
        // Earlier drains may have left all web pods on one machine.
        (await owner.RestartAsync("web")).Must();
        Machine holder = await HolderWithoutDatabaseAsync(owner);
        using var caller = new Caller(owner.Rack.Site);
        Task cut = holder.SufferAsync(Trouble.PowerOff, () => Upkeep.UntilMissedAsync(owner, holder));
        TimeSpan answeredAt = Period.Now;
        double longest = 0;
        await Poll.UntilAsync(async () =>
        {
            bool answers = await caller.ConnectsAsync(new(IPAddress.Parse(Address), 443));
            longest = Math.Max(longest, (Period.Now - answeredAt).TotalSeconds);
            if (answers) answeredAt = Period.Now;
            return answers && cut.IsCompleted;
        }, "the machine is back, and the address answers");
        await cut;
        Console.WriteLine($"the address was away for {longest:0.0} s");
        Assert.InRange(longest, 0, BackWithinSeconds);
    }

    /// <summary>The machine stays up, and must stop answering for an address whose ports are closed.</summary>
    public static async Task KillDroneAsync(Owner owner)
    {
        Machine holder = await HolderWithoutDatabaseAsync(owner);
        await holder.SufferAsync(Trouble.DroneKilled, () => UntilHeldAsync(owner, machine => machine != holder));
    }

    /// <summary>A pod calls the Ingress by its Service, as a tunnel does.</summary>
    public static async Task CallServiceAsync(Owner owner)
    {
        string call = $"{{ printf 'GET / HTTP/1.0\\r\\nHost: {Visitor.Host}\\r\\n\\r\\n'; sleep 3; }} "
            + "| busybox nc hive-ingress.kube-system 80";
        ToolResult answer = await owner.Rack.KubectlAsync(null, "exec", "-n", Owner.Namespace, "deployment/web", "--", "sh", "-c", call);
        Assert.Contains($"Location: https://{Visitor.Host}/", answer.All, StringComparison.Ordinal);
    }

    public static async Task<Machine> HolderWithoutDatabaseAsync(Owner owner)
    {
        ToolResult list = await owner.Rack.KubectlAsync(null, "get", "pods", "-n", Owner.Namespace, "-o", "json");
        JsonNode pods = JsonNode.Parse(list.Must().Output)!;
        int database = pods.Items().Select(PodState.Of)
            .First(pod => pod.IsReady && pod.Name.StartsWith("db-", StringComparison.Ordinal)).Machine;
        Machine holder = await UntilHeldAsync(owner, _ => true);
        if (holder.Number != database) return holder;
        (await owner.TypeAsync("node", "cordon", holder.Node)).Must();
        Machine next = await UntilHeldAsync(owner, machine => machine != holder);
        (await owner.TypeAsync("node", "uncordon", holder.Node)).Must();
        return next;
    }

    /// <summary>Asks the kernels until exactly one has the address.</summary>
    private static async Task<Machine> UntilHeldAsync(Owner owner, Func<Machine, bool> isWanted)
    {
        Machine[] holders = [];
        await Poll.UntilAsync(() =>
        {
            holders = [.. owner.Rack.Machines.Where(machine => owner.Rack.Site.HasAddress(machine.Number, Address))];
            return holders is [var only] && isWanted(only);
        }, () => $"the address has its one holder, and not: {string.Join(", ", holders.Select(machine => machine.Node))}");
        return holders[0];
    }
}
