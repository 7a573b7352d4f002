using System.Globalization;
using Hive.EndToEnd.Shop;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>Drains and reboots each machine in turn, as the manual describes it. No machine may get a whole copy.</summary>
internal static class RollingReboot
{
    public const int VolumeMebibytes = 2048;

    private static readonly TimeSpan Absence = TimeSpan.FromMinutes(3), LongestPause = TimeSpan.FromSeconds(15);

    public static async Task RunAsync(StandbyShop shop, Action<string> say)
    {
        await FillAsync(shop);
        foreach (Machine machine in shop.Owner.Rack.Machines)
        {
            Machine[] others = [.. shop.Owner.Rack.Machines.Where(other => other != machine)];
            long before = await CountBytesAsync(others);
            TimeSpan start = Period.Now;

            await RebootAsync(shop, machine);

            long mebibytes = (await CountBytesAsync(others) - before) >> 20;
            TimeSpan pause = shop.Visitor.LongestPauseSince(start);
            say($"{machine.Node} has rebooted: the others moved {mebibytes} MiB, and the longest pause was {pause.TotalSeconds:0.0} s");
            Assert.InRange(mebibytes, 0, VolumeMebibytes / 2);
            Assert.InRange(pause, TimeSpan.Zero, LongestPause);
        }
        Assert.Empty(await shop.Visitor.LostOrdersAsync());
    }

    /// <summary>Returns when the standby has the ballast.</summary>
    private static async Task FillAsync(StandbyShop shop)
    {
        const int Piece = 256;
        for (int filled = 0; filled < VolumeMebibytes; filled += Piece)
        {
            await shop.InDatabaseAsync($"head -c {Piece << 20} /dev/urandom >>/data/ballast");
        }
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await shop.UntilRecordAsync(record => record.Protected?.Snapshot.UnixSeconds > now);
        await shop.SettleAsync();
    }

    private static async Task RebootAsync(StandbyShop shop, Machine machine)
    {
        (await shop.Owner.Rack.HiveAsync(["node", "drain", machine.Node], Tool.Timeout)).Must();
        shop.Owner.Rack.View.Avoid(machine.Number);
        await MachineFaults.ShutDownAsync(machine, () => Task.Delay(Absence));
        await shop.UntilAsync(shop.Owner.Rack.View.QueensProblemAsync);
        (await shop.Owner.TypeAsync("node", "uncordon", machine.Node)).Must();
        await shop.SettleAfterRebootsAsync();
    }

    /// <summary>Adds up what these machines have sent and received. A reboot would reset the counters.</summary>
    private static async Task<long> CountBytesAsync(Machine[] machines)
    {
        long sum = 0;
        foreach (Machine machine in machines)
        {
            string line = (await machine.RunAsync("grep eth0: /proc/net/dev")).Must().Output;
            string[] columns = line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries);
            (string received, string sent) = (columns[1], columns[9]);
            sum += long.Parse(received, CultureInfo.InvariantCulture) + long.Parse(sent, CultureInfo.InvariantCulture);
        }
        return sum;
    }
}
