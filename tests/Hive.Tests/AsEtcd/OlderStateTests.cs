using System.Text.Json.Nodes;
using Hive.Etcd.Import;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.AsEtcd;

/// <summary>The real etcd and <c>hive etcd</c> take turns in one data folder.</summary>
public sealed class OlderStateTests : IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly string[] _urls = [.. FreePorts.Take(2).Select(port => $"http://127.0.0.1:{port}")];

    private Etcdctl Client => new(_urls[0], []);

    private string Save => $"snapshot save {_scratch["saved"]}";

    private string[] Member =>
        ["--data-dir", _scratch["data"], "--initial-cluster", $"default={_urls[1]}", "--initial-advertise-peer-urls", _urls[1]];

    private string[] Flags =>
        [.. Member, "--listen-peer-urls", _urls[1], "--listen-client-urls", _urls[0], "--advertise-client-urls", _urls[0]];

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_is_refused_after_etcd_has_taken_writes_again(bool isOfEarlierRelease)
    {
        await RunEtcdAsync("put k one", Save);
        (await RestoreAsync()).Must();
        if (isOfEarlierRelease) ForgetRevisions();
        else await RunEtcdAsync();
        // Hive's revision is the higher one in the end, so it cannot tell that etcd has written.
        Assert.Equal(4, await RunHiveAsync("put k two", "put k three"));
        await RunEtcdAsync("put k week-3");

        (await StartAsync()).MustFail("has reached revision 3");

        Directory.Move(_scratch["data/member"], _scratch["away"]);
        Assert.Equal(4, await RunHiveAsync());
    }

    [Fact]
    public async Task Snapshot_that_lacks_the_last_write_of_etcd_needs_a_higher_revision()
    {
        await RunEtcdAsync("put k one", Save, "put k two");

        (await RestoreAsync()).MustFail("etcd has reached revision 3");
        (await RestoreAsync("--above", "3")).MustFail("etcd has reached revision 3");
        (await RestoreAsync("--above", "10")).Must();

        Assert.InRange(await RunHiveAsync("put k three"), 11, 12);
    }

    [Fact]
    public async Task Restore_beside_a_running_etcd_is_checked_at_the_start()
    {
        await using (var etcd = new Running(Tool.Start("etcd", Flags)))
        {
            await UseAsync(etcd, ["put k one", Save, "put k two"]);
            Assert.Contains("may have writes", (await RestoreAsync()).Must().Error, StringComparison.Ordinal);
            (await StartAsync()).MustFail("Stop etcd");
            await etcd.InterruptAsync();
            await etcd.EndAsync();
        }

        (await StartAsync()).MustFail("has reached revision 3");
    }

    [Fact]
    public async Task Backup_that_has_served_is_not_restored_at_the_same_revision_again()
    {
        Task<ToolResult> ReplaceAsync(params string[] options)
        {
            Platform.FileTree.Delete(_scratch["data/hive"]);
            return RestoreAsync(options);
        }
        await RunHiveAsync("put k one", Save);
        (await ReplaceAsync()).Must();
        (await ReplaceAsync()).Must();
        long served = await RunHiveAsync("put k two");

        ToolResult refused = await ReplaceAsync();

        refused.MustFail("could see a revision twice");
        (await ReplaceAsync("--above", refused.Error.Split("--above ")[1].Split(' ')[0])).Must();
        Assert.True(await RunHiveAsync() > served);
    }

    [Fact]
    public async Task Revision_of_the_file_is_the_one_that_etcd_reports()
    {
        string[] manyPages = [.. Enumerable.Range(0, 12).Select(key => $"put k{key} {new string('x', 3000)}")];
        foreach (string[] steps in (string[][])[[], manyPages, ["del k0", "compact 14 --physical"]])
        {
            long reported = await RunEtcdAsync(steps);

            using FileStream file = File.OpenRead(_scratch["data/member/snap/db"]);
            Assert.Equal(reported, EtcdRevision.Of(file));
        }
    }

    /// <summary>Gives <c>member.json</c> the form that release f884134a wrote.</summary>
    private void ForgetRevisions()
    {
        JsonObject identity = JsonNode.Parse(File.ReadAllText(_scratch["data/hive/member.json"]))!.AsObject();
        identity.Remove("etcdRevision");
        identity.Remove("firstRevision");
        File.WriteAllText(_scratch["data/hive/member.json"], identity.ToJsonString());
    }

    private Task<ToolResult> RestoreAsync(params string[] options) =>
        Tool.RunAsync(Tool.Hive, ["snapshot", "restore", _scratch["saved"], .. Member, .. options]);

    private Task<ToolResult> StartAsync() => Tool.RunAsync(Tool.Hive, ["etcd", .. Flags], timeout: TimeSpan.FromMinutes(1));

    private Task<long> RunEtcdAsync(params string[] steps) =>
        RunAsync("etcd", [.. Flags, "--heartbeat-interval=10", "--election-timeout=100"], steps);

    private Task<long> RunHiveAsync(params string[] steps) => RunAsync(Tool.Hive, ["etcd", .. Flags], steps);

    private async Task<long> RunAsync(string program, string[] words, string[] steps)
    {
        await using var member = new Running(Tool.Start(program, words));
        long revision = await UseAsync(member, steps);
        await member.InterruptAsync();
        await member.EndAsync();
        return revision;
    }

    /// <summary>Runs commands of etcdctl, and returns the revision after them.</summary>
    private async Task<long> UseAsync(Running member, string[] steps)
    {
        await Client.UntilAsync("/health", log: () => string.Join('\n', member.Lines));
        foreach (string step in steps) await Client.MustAsync(step.Split(' '));
        return (long)JsonNode.Parse(await Client.MustAsync("get", "k", "-w", "json"))!["header"]!["revision"]!;
    }
}
