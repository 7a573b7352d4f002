using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>The snapshots that a real queen keeps on its disk.</summary>
public sealed class ScheduledSnapshotTests
{
    [Fact]
    public async Task Queen_keeps_its_newest_snapshots_also_after_a_clock_was_ahead_and_reports_a_failure()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        var folder = new SnapshotFolder(Path.Combine(cluster.Folder, "queen-1.backups"));
        async Task<string> HiveAsync(params string[] words) => (await cluster.HiveAsync(words)).Must().Output;
        Assert.False(Directory.Exists(folder.Path));
        Directory.CreateDirectory(folder.Path);
        foreach (string name in new[] { "000007-20990101T000000Z-0.snap", "mine.snap", "000008-20260101T000000Z-0.snap.part" })
        {
            await File.WriteAllTextAsync(Path.Combine(folder.Path, name), "");
        }
        // A sparse file, whose length is a fifth of the disk.
        string large = Path.Combine(folder.Path, "000006-20260101T000000Z-0.snap");
        await using (FileStream file = File.Create(large)) file.SetLength(DiskCalls.SpaceAt(folder.Path)!.Value.Bytes / 5);

        await HiveAsync("config", "set", "snapshotsKept", "1000");
        await HiveAsync("config", "set", "snapshotEvery", "1s");
        await HiveAsync("config", "set", "snapshotQueens", "all");
        await Poll.UntilAsync(() => !File.Exists(large), "the large snapshot has expired");
        Assert.Contains("000007-20990101T000000Z-0.snap", Names());

        await HiveAsync("config", "set", "snapshotsKept", "2");
        await Poll.UntilAsync(() => Names().All(name => !name.StartsWith("000007", StringComparison.Ordinal)),
            "the snapshot from the future has expired");
        await Poll.UntilAsync(
            async () => (await cluster.Store.MetricsAsync(default)).ContainsKey(SnapshotKeeper.AgeMetric), "a new snapshot is counted");
        Assert.NotNull(JsonNode.Parse(await HiveAsync("status", "-o", "json"))!["backups"]!["snapshotAgeSeconds"]);
        await cluster.StopAsync("queen-1");
        Assert.Equal(3, Names().Length);
        Assert.Contains("mine.snap", Names());
        await HiveAsync("snapshot", "verify", folder.List()[^1].File);

        Directory.Delete(folder.Path, recursive: true);
        await File.WriteAllTextAsync(folder.Path, "a file in place of the folder");
        cluster.Start("queen-1");
        await cluster.UntilServingAsync("queen-1");
        await Poll.UntilAsync(
            async () => (await cluster.Store.MetricsAsync(default)).GetValueOrDefault(SnapshotKeeper.FailedMetric) > 0, "a snapshot fails");
        Assert.Contains("the last one has failed", (await cluster.HiveAsync("status")).Output, StringComparison.Ordinal);

        string[] Names() => [.. Directory.GetFiles(folder.Path).Select(file => Path.GetFileName(file))];
    }
}
