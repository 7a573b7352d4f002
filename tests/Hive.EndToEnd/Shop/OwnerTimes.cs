using System.Net;
using System.Security.Cryptography.X509Certificates;
using Hive.EndToEnd.Failovers;
using Hive.EndToEnd.Outages.Suite;
using Hive.EndToEnd.Shop.Steps;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Shop;

/// <summary><c>./test owner-times</c> measures the waits that the shop's visitor sees.</summary>
internal sealed class OwnerTimes(StandbyShop shop, FigureTable table)
{
    private const int Rounds = 3;

    /// <summary>A request that hangs hides a recovery for this long.</summary>
    private static readonly TimeSpan ShortPatience = TimeSpan.FromSeconds(1);

    public static async Task<int> RunAsync(CancellationToken cancellation)
    {
        Needs.Root();
        Needs.Installed("runc", "sqlite3", "/usr/lib/postgresql", "btrfs");
        string logs = Path.Combine(Tool.Repository, "artifacts", "shop", $"{Environment.ProcessId}");
        var options = new RackOptions(default, Tool.Hive, logs) { DiskMebibytes = 1024 };
        await using var rack = new Rack(options, Console.WriteLine);
        await rack.StartAsync(cancellation);
        await Wait.UntilAsync(rack.View.NodesProblemAsync, cancellation);

        using var owner = new Owner(rack, Console.WriteLine) { VolumeOptions = ShopBed.StandbyVolumes };
        IPAddress address = await AddressMoves.SetUpAsync(owner);
        using X509Certificate2 certificate = await owner.OpenShopAsync();

        var table = new FigureTable("Hive");
        async Task MeasureAsync(TimeSpan patience, Func<OwnerTimes, Task> roundAsync)
        {
            await using var visitor = new Visitor(rack.Site, address, certificate, patience);
            var times = new OwnerTimes(new StandbyShop(owner, visitor, cancellation), table);
            for (int round = 0; round < Rounds; round++) await roundAsync(times);
        }

        await MeasureAsync(Caller.Timeout, times => times.ShipAsync());
        await MeasureAsync(ShortPatience, times => times.CutEachAsync());
        table.Print();
        return 0;
    }

    private async Task ShipAsync()
    {
        await shop.SettleAsync();
        TimeSpan start = Period.Now;
        await Shipping.GoodAsync(shop.Owner, tag: null);
        await shop.UntilServingAsync();

        Visit[] visits = shop.Visitor.Since(start);
        Assert.All(visits, visit => Assert.True(visit.Ok, visit.Text));
        Add("a changed file is live, s", start);
    }

    private async Task CutEachAsync()
    {
        await CutHolderAsync();
        await CutDatabaseAsync();
        await CutAllAsync();
    }

    /// <summary>The power returns at once.</summary>
    private async Task CutAllAsync()
    {
        await shop.SettleAsync();
        TimeSpan start = Period.Now;
        await shop.Owner.Rack.AllSufferAsync(Trouble.PowerOff, () => Task.CompletedTask);
        await shop.SettleAsync();
        Add("power cut, all machines, s", start);
    }

    private async Task CutHolderAsync()
    {
        await shop.SettleAsync();
        Machine holder = await AddressMoves.HolderWithoutDatabaseAsync(shop.Owner);
        await CutPowerAsync("power cut, the address's machine, s", holder, () => Upkeep.UntilMissedAsync(shop.Owner, holder));
    }

    private async Task CutDatabaseAsync()
    {
        await shop.SettleAsync();
        await CutPowerAsync("power cut, the database's machine, s", shop.Primary, shop.UntilMovedAsync);
    }

    /// <summary>The machine stays off until the visitor is served.</summary>
    private Task CutPowerAsync(string row, Machine machine, Func<Task> untilHandledAsync)
    {
        TimeSpan start = Period.Now;
        return machine.SufferAsync(Trouble.PowerOff, async () =>
        {
            await untilHandledAsync();
            await shop.UntilServingAsync();
            Add(row, start);
        });
    }

    /// <summary>Adds the time after which each visit got the expected answer.</summary>
    private void Add(string row, TimeSpan start)
    {
        Visit[] visits = shop.Visitor.Since(start);
        int lastWrong = Array.FindLastIndex(visits, visit => !visit.Ok || visit.Text != shop.Owner.ExpectedAnswer);

        // A visit begins after the previous one has ended, so this includes a slow first answer.
        Visit secondRight = visits[lastWrong + 2];
        table.Add(row, side: 0, (secondRight.At - start).TotalSeconds);
    }
}
