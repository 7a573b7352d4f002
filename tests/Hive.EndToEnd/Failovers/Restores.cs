using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.EndToEnd.Shop.Steps;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>The ways back from a backup.</summary>
internal static class Restores
{
    private const string ManualClass = """
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: manual}
        provisioner: hive.io/local
        volumeBindingMode: WaitForFirstConsumer
        parameters: {hive.io/standby: "true", hive.io/max-loss-seconds: "0"}
        """;

    /// <summary>A claim that does not fail over gets its backup on another node. The former primary keeps the later write.</summary>
    public static async Task RestoreNodeAsync(StandbyShop shop)
    {
        await shop.KubectlAsync(ManualClass, "apply", "-f", "-");
        await shop.AddClaimAsync("diary", kind: "manual");
        await shop.RunWithAsync("diary", "echo saved >/data/note");
        await Disasters.BackUpAndVerifyAsync(shop.Owner);
        await shop.RunWithAsync("diary", "echo later >/data/note; sync -f /data");
        Objects.StandbyRecord before = await shop.UntilProtectedAsync("diary");
        Machine lost = shop.MachineOf(before.Primary);

        shop.Owner.Rack.View.Avoid(lost.Number);
        await lost.SufferAsync(Trouble.PowerOff, async () =>
        {
            await shop.UntilToldAsync("standby-waits");
            string[] restore = ["backup", "restore", "node", lost.Node, "--yes"];
            ToolResult first = await shop.Owner.TypeAsync(restore);

            // If the later write has reached the standby, only a named backup replaces that copy.
            Match refusal = Regex.Match(first.All, @"shop/diary.*hive volume failover diary.* --backup (\w+) loads");
            ToolResult last = refusal.Success ? await shop.Owner.TypeAsync([.. restore, "--backup", refusal.Groups[1].Value]) : first;
            last.Must();
        });
        await shop.SettleAsync();
        Assert.Equal("saved", await shop.RunWithAsync("diary", "cat /data/note"));
        await shop.UntilProtectedAsync("diary");

        string kept = Objects.StandbyStorage.KeptFolder(await shop.VolumeOfAsync("diary"), before.Epoch);
        await shop.HiveAsync("volume", "restore", kept, "--node", lost.Node, "--as", "later");
        Assert.Equal("later", await shop.RunWithAsync("later", "cat /data/note"));
        foreach (JsonNode row in (await shop.ListVolumesAsync()).Where(row => $"{row["volume"]} {row["state"]}" == $"{kept} LeftBehind"))
        {
            await shop.HiveAsync("volume", "remove", kept, "--node", $"{row["node"]}", "--yes");
        }
        await shop.KubectlAsync(null, "delete", "pvc", "diary", "later");
    }

    /// <summary>All machines are lost. Only orders from after the start of the backup may be missing.</summary>
    public static async Task RestoreClusterAsync(StandbyShop shop)
    {
        int[] lostEarlier = await shop.Visitor.LostOrdersAsync();
        await Disasters.LoseAllAsync(shop.Owner);
        await shop.SettleAsync();

        IEnumerable<int> unsaved = shop.Visitor.Since(shop.Owner.LostTimes[^1].From).Select(visit => visit.Order);
        Assert.Empty((await shop.Visitor.LostOrdersAsync()).Except(lostEarlier).Except(unsaved));
    }
}
