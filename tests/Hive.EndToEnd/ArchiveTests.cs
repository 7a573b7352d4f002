using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Archives the log of a running cluster, and restores any revision of it.</summary>
public sealed class ArchiveTests
{
    private static ReadOnlySpan<byte> EndMark => "the last write of the test"u8;

    [Fact]
    public async Task Any_archived_revision_can_be_restored_even_from_before_a_leader_crash()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        string file = Path.Combine(cluster.Folder, "cluster.json"), kept = Path.Combine(cluster.Folder, "archive");
        await using var archive = new Running(Tool.Start(Tool.Hive,
            ["--profile", Path.Combine(cluster.Folder, "client.json"), "archive", "--to", kept, "--every", "0.05"]));
        await archive.UntilAsync(lines => lines.Any(l => l.Contains("continues until it is stopped", StringComparison.Ordinal)));
        ToolResult second = await cluster.HiveAsync("archive", "--to", kept, "--once");
        Assert.True(second.ExitCode == 2 && second.Error.Contains("another `hive archive`", StringComparison.Ordinal), second.All);

        // Writes a value for every revision. Then the leader is killed, more is written, and everything is deleted.
        using EtcdClient client = cluster.Etcd();
        var at = new SortedDictionary<long, string>();
        for (int i = 0; i < 20; i++) at[await PutAsync(client, $"before {i}")] = $"before {i}";
        DateTime between = DateTime.UtcNow;
        await cluster.KillAsync(await cluster.LeaderAsync());
        for (int i = 0; i < 20; i++) at[await PutAsync(client, $"after {i}")] = $"after {i}";
        EtcdAnswer deleted = await client.DeleteAsync("k"u8.ToArray(), false, CancellationToken.None);
        Assert.Null(deleted.Error);
        Assert.Null((await client.PutAsync("end"u8.ToArray(), EndMark.ToArray(), CancellationToken.None)).Error);
        await Poll.UntilAsync(() => HasEndMark(kept), "the archive has the last write");
        Assert.True(await ReachedAsync(cluster, kept) >= deleted.Revision);
        await archive.InterruptAsync();
        Assert.True(archive.Process.ExitCode == 0, string.Join('\n', archive.Lines));
        Assert.DoesNotContain(archive.Lines, l => l.Contains("cannot be restored", StringComparison.Ordinal));
        Assert.Single(archive.Lines, l => l.Contains(" begins with revision ", StringComparison.Ordinal));
        foreach (string queen in cluster.Queens.Where(cluster.IsRunning)) await cluster.StopAsync(queen);

        long[] revisions = [.. at.Keys];
        foreach (long revision in new[] { revisions[0], revisions[7], revisions[33] })
        {
            await RestoreAsync(cluster, file, kept, "--to", revision.ToString(CultureInfo.InvariantCulture));
            Assert.Equal(at[revision], await ValueAsync(cluster));
        }
        await RestoreAsync(cluster, file, kept, "--to", between.ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff'Z'", CultureInfo.InvariantCulture));
        Assert.Equal("before 19", await ValueAsync(cluster));
        await RestoreAsync(cluster, file, kept);
        Assert.Null(await ValueAsync(cluster));

        // Revisions that are not in the archive give an error, and no cluster is created.
        foreach (string queen in cluster.Queens) await cluster.StopAsync(queen);
        RemoveFolders(cluster);
        (await cluster.HiveAsync("snapshot", "restore", kept, "--cluster", file, "--to", "99999999")).MustFail("is not in the archive");
        (await cluster.HiveAsync("snapshot", "restore", kept, "--cluster", file, "--to", "2000-01-01T00:00:00Z")).MustFail(
            "the archive begins with revision");
        string log = Directory.GetFiles(Path.Combine(kept, "000001"), "*.log").Single();
        byte[] bytes = await File.ReadAllBytesAsync(log);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(log, bytes);
        (await cluster.HiveAsync("snapshot", "restore", kept, "--cluster", file)).MustFail("is damaged at byte");
        ToolResult checkedOnce = await cluster.HiveAsync("snapshot", "verify", kept);
        Assert.True(checkedOnce.ExitCode == 1 && checkedOnce.Output.Contains("damaged: " + log, StringComparison.Ordinal), checkedOnce.All);
        Assert.False(Directory.Exists(Path.Combine(cluster.Folder, "queen-1")));
    }

    [Fact]
    public async Task Archive_continues_after_a_torn_write_and_reports_damage()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string file = Path.Combine(cluster.Folder, "cluster.json"), kept = Path.Combine(cluster.Folder, "archive");
        using EtcdClient client = cluster.Etcd();
        await OnceAsync(cluster, kept);
        for (int i = 0; i < 30; i++) await PutAsync(client, new string('x', 60_000) + i);
        Assert.Contains("000002 begins", (await OnceAsync(cluster, kept)).Output, StringComparison.Ordinal);
        JsonArray chains = await ChainsAsync(cluster, kept);
        Assert.Equal([true, true], chains.Select(c => (bool)c!["joinsNext"]!));
        Assert.True((long)chains[0]!["toRevision"]! >= (long)chains[1]!["fromRevision"]!);

        // The archive ends in the middle of a write. It must continue after the last complete record.
        string log = Directory.GetFiles(Path.Combine(kept, "000002"), "*.log").Single();
        byte[] whole = await File.ReadAllBytesAsync(log);
        long more = await PutAsync(client, "more");
        await OnceAsync(cluster, kept);
        await File.WriteAllBytesAsync(log, (await File.ReadAllBytesAsync(log))[..(whole.Length + 21)]);
        await OnceAsync(cluster, kept);
        // The controllers may write in between.
        long last = await PutAsync(client, "last");
        Assert.InRange((long)(await ChainsAsync(cluster, kept))[1]!["toRevision"]!, more, last - 1);

        // After damage in the middle, the archive starts a new chain and keeps the old one unchanged.
        byte[] damaged = await File.ReadAllBytesAsync(log);
        damaged[whole.Length / 2] ^= 4;
        await File.WriteAllBytesAsync(log, damaged);
        ToolResult told = await OnceAsync(cluster, kept);
        Assert.Contains("this part is kept unchanged", told.Output, StringComparison.Ordinal);
        Assert.Equal(damaged, await File.ReadAllBytesAsync(log));
        ToolResult verified = await cluster.HiveAsync("snapshot", "verify", kept);
        Assert.True(verified.ExitCode == 1 && verified.Output.Contains("damaged: " + log, StringComparison.Ordinal), verified.All);

        // A restored cluster is a new cluster.
        await RestoreAsync(cluster, file, kept);
        Assert.Equal("last", await ValueAsync(cluster));
        (await cluster.HiveAsync("archive", "--to", kept, "--once")).MustFail("use a separate archive for each cluster");
    }

    private static async Task<ToolResult> OnceAsync(TestCluster cluster, string kept)
    {
        ToolResult result = await cluster.HiveAsync("archive", "--to", kept, "--once", "--base-after", "1");
        Assert.True(result.ExitCode == 0, result.All);
        return result;
    }

    private static async Task<JsonArray> ChainsAsync(TestCluster cluster, string kept)
    {
        ToolResult told = await cluster.HiveAsync("snapshot", "verify", kept, "-o", "json");
        Assert.True(told.ExitCode == 0, told.All);
        return JsonNode.Parse(told.Output)!["chains"]!.AsArray();
    }

    private static bool HasEndMark(string kept) => Directory.GetFiles(kept, "*.log", SearchOption.AllDirectories)
        .Any(log => File.ReadAllBytes(log).AsSpan().IndexOf(EndMark) >= 0);

    private static async Task<long> ReachedAsync(TestCluster cluster, string kept) =>
        (long)(await ChainsAsync(cluster, kept))[0]!["toRevision"]!;

    private static async Task<long> PutAsync(EtcdClient client, string value)
    {
        EtcdAnswer answer = new(0, [], 0, "not asked");
        await Poll.UntilAsync(
            async () => (answer = await client.PutAsync("k"u8.ToArray(), Encoding.UTF8.GetBytes(value),
                CancellationToken.None)).Error is null, $"\"{value}\" is written");
        return answer.Revision;
    }

    private static async Task RestoreAsync(TestCluster cluster, string file, string kept, params string[] more)
    {
        foreach (string queen in cluster.Queens.Where(cluster.IsRunning)) await cluster.StopAsync(queen);
        RemoveFolders(cluster);
        ToolResult restored = await cluster.HiveAsync(["snapshot", "restore", kept, "--cluster", file, .. more]);
        Assert.True(restored.ExitCode == 0, restored.All);
        await cluster.LookAgainAsync();
        foreach (string queen in cluster.Queens) cluster.Start(queen);
        foreach (string queen in cluster.Queens) await cluster.UntilServingAsync(queen);
    }

    private static void RemoveFolders(TestCluster cluster)
    {
        foreach (string queen in cluster.Queens) Directory.Delete(Path.Combine(cluster.Folder, queen), recursive: true);
    }

    private static async Task<string?> ValueAsync(TestCluster cluster)
    {
        using EtcdClient client = cluster.Etcd();
        EtcdAnswer answer = await client.GetAsync("k"u8.ToArray(), false, 0, 0, CancellationToken.None);
        Assert.Null(answer.Error);
        return answer.Pairs is [var pair] ? Encoding.UTF8.GetString(pair.Value) : null;
    }
}
