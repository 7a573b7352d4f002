using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>What happens to the machines of the orders. Each machine returns afterwards.</summary>
internal static class MachineFaults
{
    public static async Task CutPowerAsync(StandbyShop shop, Machine machine, bool inTransfer)
    {
        if (inTransfer) await BeginTransferAsync(shop);
        await machine.SufferAsync(Trouble.Unplugged, async () =>
        {
            if (inTransfer) (await shop.Primary.RunAsync("tc qdisc delete dev eth0 root")).Must();

            // The disk takes no further write, so all that was not synced is lost.
            await machine.SufferAsync(Trouble.DiskReadOnly, () => Task.CompletedTask, Parts.Drone);
            await machine.SufferAsync(Trouble.PowerOff, () => UntilHandledAsync(shop, machine));
        });
    }

    public static Task SufferAsync(StandbyShop shop, Machine machine, Trouble trouble) =>
        machine.SufferAsync(trouble, () => UntilHandledAsync(shop, machine), Parts.Drone);

    public static Task ShutDownAsync(StandbyShop shop) => ShutDownAsync(shop.Primary, shop.UntilMovedAsync);

    public static Task ShutDownAsync(Machine machine, Func<Task> whileOff)
    {
        Task PowerOffAsync() => machine.SufferAsync(Trouble.PowerOff, whileOff);
        Task StopQueenAsync() => machine.SufferAsync(Trouble.QueenStopped, PowerOffAsync);
        return machine.SufferAsync(Trouble.ShuttingDown, () => machine.SufferAsync(Trouble.DroneStopped, StopQueenAsync));
    }

    public static async Task RestartDroneAsync(StandbyShop shop)
    {
        long epoch = (await shop.UntilProtectedAsync(StandbyShop.Orders)).Epoch;
        await shop.Primary.SufferAsync(Trouble.DroneStopped, () => shop.UntilToldAsync("standby-late"));
        Assert.Equal(epoch, (await shop.SettleAsync()).Epoch);
    }

    /// <summary>No drone reaches another for longer than the class allows. Then the primary fails.</summary>
    public static async Task FailWithLateStandbyAsync(StandbyShop shop)
    {
        Machine primary = shop.Primary;
        string port = await shop.KubectlAsync(
            null, "get", "node", primary.Node, "-o", "jsonpath={.status.daemonEndpoints.kubeletEndpoint.Port}");
        await shop.UntilAsync(() => shop.Owner.Rack.View.MoveLeaderAsync(shop.Third.Number));
        string chain = "add chain inet late out { type filter hook output priority 0; }";
        (await primary.RunAsync($"nft 'add table inet late; {chain}; add rule inet late out tcp dport {port} reject'")).Must();

        // The third node gets no copy either, so it stays a candidate and the late standby keeps its role.
        await shop.UntilRecordAsync(record => record.Candidate == shop.Third.Node);

        shop.Owner.Rack.View.Avoid(primary.Number);
        await primary.SufferAsync(Trouble.PowerOff, async () =>
        {
            await shop.UntilToldAsync("standby-waits");
            await shop.HiveAsync("volume", "failover", StandbyShop.Orders, "--to", shop.Standby.Node, "--yes");
            await shop.UntilMovedAsync();
        });
    }

    private static async Task UntilHandledAsync(StandbyShop shop, Machine machine)
    {
        shop.Owner.Rack.View.Avoid(machine.Number);
        await (machine == shop.Primary ? shop.UntilMovedAsync() : shop.UntilToldAsync("standby-late"));
    }

    /// <summary>Returns when the standby has a part of a large file, in a snapshot that is not whole.</summary>
    private static async Task BeginTransferAsync(StandbyShop shop)
    {
        string volume = await shop.VolumeOfAsync(StandbyShop.Orders);
        string mount = (await shop.Standby.RunAsync($"findmnt -nlo TARGET -t btrfs | grep {volume}/mount$")).Must().Output.Trim();
        bool IsPartial(string snapshot) => !File.Exists(snapshot + ".whole") && File.Exists($"{snapshot}/{volume}/ballast");

        // At full speed, the transfer could end between two looks, or before the cut.
        (await shop.Primary.RunAsync("tc qdisc add dev eth0 root tbf rate 200mbit burst 256k latency 20ms")).Must();
        await shop.InDatabaseAsync("for round in 1 2 3 4; do head -c 30000000 /dev/zero >/data/ballast; sleep 5; done >/dev/null 2>&1 &");
        await Poll.UntilAsync(() => Directory.GetDirectories(shop.Standby.Root + mount).Any(IsPartial), "a transfer is under way");
    }
}
