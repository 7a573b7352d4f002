using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.EndToEnd.Outages.Suite;
using Hive.EndToEnd.Shop;
using Hive.TestKit;
using Xunit;
using StandbyRecord = Hive.Objects.StandbyRecord;

namespace Hive.EndToEnd.Failovers;

/// <summary>Runs steps on one cluster. A step that is only too slow counts as failed, and the run goes on.</summary>
internal sealed class FailoverRun(RackOptions options, Action<string> say)
{
    private readonly HashSet<int> _lost = [];

    public int Passed { get; private set; }

    /// <summary>Describes each step that has only exceeded a limit.</summary>
    public List<string> TooSlow { get; } = [];

    public async Task RunAsync(IEnumerable<FailoverStep> steps, CancellationToken cancellation)
    {
        Needs.Installed("runc", "sqlite3", "/usr/lib/postgresql", "btrfs");
        await using var rack = new Rack(options, say);
        await rack.StartAsync(cancellation);
        await Wait.UntilAsync(rack.View.NodesProblemAsync, cancellation);
        using var owner = new Owner(rack, say) { VolumeOptions = "{x-hive: {class: standby, size: 200m}}" };
        try
        {
            System.Net.IPAddress address = await Shop.Steps.AddressMoves.SetUpAsync(owner);
            using X509Certificate2 certificate = await owner.OpenShopAsync();
            await using var visitor = new Visitor(rack.Site, address, certificate, Caller.Timeout);
            var shop = new StandbyShop(owner, visitor, cancellation);
            foreach (FailoverStep step in steps) await RunAsync(shop, step);
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            say(failure.Message);
            say((await rack.HiveAsync("why", "-A")).All);
            say((await rack.HiveAsync("volume", "list")).All);
            say((await rack.KubectlAsync(null, "get", "pods,events", "-o", "wide", "-n", Owner.Namespace)).Output);
            throw;
        }
    }

    /// <summary>Starts PostgreSQL on the files that the former primary has kept.</summary>
    private static async Task CheckKeptAsync(StandbyShop shop, long epoch, Visit[] lost)
    {
        await shop.UntilToldAsync("standby-failover");
        string folder = Objects.StandbyStorage.KeptFolder(await shop.VolumeOfAsync(StandbyShop.Orders), epoch);
        await shop.HiveAsync("volume", "restore", folder, "--as", "kept");
        string rows = await shop.RunWithAsync(
            "kept", "cd /data/postgres; rm -f postmaster.pid; echo select number from orders | postgres --single -D . postgres");
        Assert.All(lost, visit => Assert.Contains($"number = \"{visit.Order}\"", rows, StringComparison.Ordinal));
        await shop.KubectlAsync(null, "delete", "pvc", "kept");
    }

    /// <summary>The disks are small. Nothing may be left behind.</summary>
    private static async Task RemoveDeletedAsync(StandbyShop shop)
    {
        // The list is not of one moment, so a volume that is just being deleted can look left behind.
        static bool IsLeftBehind(JsonNode row) => $"{row["state"]}" == "LeftBehind";
        JsonNode[] rows = await shop.ListVolumesAsync();
        if (rows.Any(IsLeftBehind)) rows = await shop.ListVolumesAsync();
        Assert.DoesNotContain(rows, IsLeftBehind);

        foreach (JsonNode row in rows.Where(row => $"{row["state"]}" == "Deleted"))
        {
            await shop.HiveAsync("volume", "remove", $"{row["volume"]}", "--yes");
        }
    }

    private async Task RunAsync(StandbyShop shop, FailoverStep step)
    {
        StandbyRecord before = await shop.SettleAsync();
        int number = Passed + TooSlow.Count + 1;
        say($"== step {number}: {step.Name}, with the primary {before.Primary} and the standby {before.Standby}");
        TimeSpan start = Period.Now;
        await step.RunAsync(shop);
        StandbyRecord after = await shop.SettleAsync();

        TimeSpan[] served = [start, .. shop.Visitor.Since(start).Where(visit => visit.Ok).Select(visit => visit.At)];
        double outage = served.Zip(served.Skip(1), (one, next) => (next - one).TotalSeconds).Max();
        int[] missing = [.. (await shop.Visitor.LostOrdersAsync()).Except(_lost)];
        _lost.UnionWith(missing);
        Visit[] lost = [.. shop.Visitor.Since(TimeSpan.Zero).Where(visit => missing.Contains(visit.Order))];
        double loss = lost.Length == 0 ? 0 : (lost[^1].At - lost[0].At).TotalSeconds;
        string cost = $"{step.Name}: no order for {outage:0.0} s; {lost.Length} orders of {loss:0.0} s are lost";
        say(cost);

        Assert.True(step.LossSeconds > 0 || lost.Length == 0, $"{step.Name} may lose no order");
        Assert.Equal("ok", await shop.KubectlAsync(null, "exec", "deployment/worker", "--", "shop", "check"));
        if (after.LastFailover is { } last && last != before.LastFailover) await CheckKeptAsync(shop, last.Epoch, lost);
        await shop.InDatabaseAsync("rm -f /data/ballast");
        await RemoveDeletedAsync(shop);
        Assert.Empty(shop.Owner.Rack.Machines.SelectMany(machine => machine.TakeCrashes()));

        if (outage <= step.OutageSeconds && loss <= step.LossSeconds)
        {
            Passed++;
            return;
        }
        TooSlow.Add($"step {number}, {cost}. The limits are {step.OutageSeconds} s and {step.LossSeconds} s");
    }
}
