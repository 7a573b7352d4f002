using System.Text.Json.Nodes;
using Hive.EndToEnd.Shop;
using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>Checks the data of a shop that has settled.</summary>
internal sealed class OrderAudit(StandbyShop shop)
{
    private readonly HashSet<int> _lost = [];

    /// <summary>Returns the acknowledged orders that have gone missing since the last call.</summary>
    public async Task<Visit[]> TakeLostAsync()
    {
        int[] missing = [.. (await shop.Visitor.LostOrdersAsync()).Except(_lost)];
        _lost.UnionWith(missing);
        return [.. shop.Visitor.Since(TimeSpan.Zero).Where(visit => missing.Contains(visit.Order))];
    }

    public async Task CheckDatabasesAsync() =>
        Assert.Equal("ok", await shop.KubectlAsync(null, "exec", "deployment/worker", "--", "shop", "check"));

    /// <summary>Starts PostgreSQL on the files that the former primary has kept. They must have each lost order.</summary>
    /// <param name="mayHaveFailedOverAgain">If true, an order may also be in the files of an earlier failover.</param>
    public async Task CheckKeptAsync(long epoch, Visit[] lost, bool mayHaveFailedOverAgain = false)
    {
        await shop.UntilToldAsync("standby-failover");
        string volume = await shop.VolumeOfAsync(StandbyShop.Orders);
        string folder = Objects.StandbyStorage.KeptFolder(volume, epoch);
        string rows = await ReadOrdersAsync(folder);
        if (mayHaveFailedOverAgain && lost.Any(visit => !rows.Contains(RowOf(visit), StringComparison.Ordinal)))
        {
            IEnumerable<string> all = (await shop.ListVolumesAsync()).Select(row => $"{row["volume"]}");
            foreach (string other in all.Where(name => name.StartsWith(volume, StringComparison.Ordinal)).Except([volume, folder]))
            {
                rows += await ReadOrdersAsync(other);
            }
        }
        Assert.All(lost, visit => Assert.Contains(RowOf(visit), rows, StringComparison.Ordinal));
    }

    /// <summary>The disks are small. Nothing may be left behind, except by a node that has missed a change of the class.</summary>
    public async Task RemoveDeletedAsync()
    {
        await shop.InDatabaseAsync("rm -f /data/ballast");
        // The list is not of one moment, so a volume that is just being deleted can look left behind.
        bool IsFormerCopy(JsonNode row) => shop.FormerCopies.Contains($"{row["volume"]}");
        bool IsLeftBehind(JsonNode row) => $"{row["state"]}" == "LeftBehind" && !IsFormerCopy(row);
        JsonNode[] rows = await shop.ListVolumesAsync();
        if (rows.Any(IsLeftBehind)) rows = await shop.ListVolumesAsync();
        Assert.DoesNotContain(rows, IsLeftBehind);
        foreach (JsonNode row in rows.Where(row => $"{row["state"]}" == "Deleted" || IsFormerCopy(row)))
        {
            await shop.HiveAsync("volume", "remove", $"{row["volume"]}", "--node", $"{row["node"]}", "--yes");
        }
    }

    private static string RowOf(Visit visit) => $"number = \"{visit.Order}\"";

    /// <summary>Two nodes can keep files of one name.</summary>
    private async Task<string> ReadOrdersAsync(string folder)
    {
        JsonNode[] kept = [.. (await shop.ListVolumesAsync()).Where(row => $"{row["volume"]}" == folder)];
        Assert.True(kept.Length > 0, $"no node keeps {folder}");
        string rows = "";
        foreach (JsonNode row in kept) rows += await ReadOrdersAsync(folder, $"{row["node"]}");
        return rows;
    }

    private async Task<string> ReadOrdersAsync(string folder, string node)
    {
        await shop.HiveAsync("volume", "restore", folder, "--node", node, "--as", "kept");
        string rows = await shop.RunWithAsync(
            "kept", "cd /data/postgres; rm -f postmaster.pid; echo select number from orders | postgres --single -D . postgres");
        await shop.KubectlAsync(null, "delete", "pvc", "kept");
        return rows;
    }
}
