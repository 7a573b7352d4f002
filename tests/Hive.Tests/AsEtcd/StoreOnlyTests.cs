using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Configuration;
using Hive.Context;
using Hive.Store;
using Hive.Store.Transfer;
using Hive.Terminal;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.AsEtcd;

/// <summary>A cluster file with <c>storeOnly</c>.</summary>
public sealed class StoreOnlyTests : IDisposable
{
    private const string Queen = """ "name": "q", "peer": "127.0.0.1:1", "etcd": "127.0.0.1:2" """;

    private readonly Scratch _scratch = new();

    [Fact]
    public async Task Store_has_only_the_keys_of_its_clients_and_only_the_commands_of_a_store()
    {
        IReadOnlyList<string> addresses = TestCluster.FreeAddresses(4);
        await File.WriteAllTextAsync(_scratch["cluster.json"], $$"""
            { "name": "s", "data": ".", "storeOnly": true,
                "queens": [{ "name": "q", "peer": "{{addresses[0]}}", "etcd": "{{addresses[1]}}" }] }
            """);
        Task<ToolResult> HiveAsync(params string[] words) => Tool.RunAsync(Tool.Hive, ["--profile", _scratch["client.json"], .. words]);
        await using var up = new Running(Tool.Start(Tool.Hive, ["up", "--cluster", _scratch["cluster.json"]]));
        await up.UntilAsync(lines => up.Process.HasExited || lines.Contains("Running; Ctrl-C stops it."));
        var etcdctl = new Etcdctl("https://" + addresses[1], Etcdctl.Credentials(_scratch["pki"]));

        (await HiveAsync("kv", "put", "/registry/k", "v")).Must();
        Assert.Equal("1\n", await etcdctl.MustAsync("del", "", "--prefix"));
        Assert.Contains("only a store", (await HiveAsync("status")).Must().Output, StringComparison.Ordinal);
        Assert.Contains("revision 3, 0 keys", (await HiveAsync("snapshot", "save", _scratch["saved"])).Must().Output,
            StringComparison.Ordinal);
        (await HiveAsync("member", "add", "r", "--peer", addresses[2], "--etcd", addresses[3], "--learner")).Must();
        (await HiveAsync("get", "pods")).MustFail("is only a store");

        JsonNode all = JsonNode.Parse(await etcdctl.MustAsync("get", "", "--prefix", "-w", "json"))!;
        Assert.Equal((3, null), ((int)all["header"]!["revision"]!, all["kvs"]));
        Assert.Equal("found 0 leases\n", await etcdctl.MustAsync("lease", "list"));
        Assert.Equal(["q", "r"], ClusterOption.Load(_scratch["cluster.json"]).Queens.Select(queen => queen.Name));
        Assert.Contains("ok ", (await HiveAsync("doctor")).Output, StringComparison.Ordinal);
        await up.InterruptAsync();

        await File.WriteAllTextAsync(_scratch["cluster.json"], $$"""
            { "name": "s", "data": ".",
              "queens": [{ "name": "q", "peer": "{{addresses[0]}}", "etcd": "{{addresses[1]}}", "api": "{{addresses[2]}}" }] }
            """);
        (await HiveAsync("queen", "--cluster", _scratch["cluster.json"])).MustFail("another value of \"storeOnly\"");
    }

    [Theory]
    [InlineData("", "", "needs the key \"api\"")]
    [InlineData("\"storeOnly\": true,", ", \"api\": \"127.0.0.1:3\"", "\"api\" has no meaning")]
    [InlineData("\"storeOnly\": true, \"podRange\": \"10.9.0.0/16\",", "", "\"podRange\" has no meaning")]
    [InlineData("\"storeOnly\": true, \"drones\": [{\"name\": \"d\", \"listen\": \"127.0.0.1:4\"}],", "", "\"drones\" has no meaning")]
    public void Keys_must_fit_the_kind_of_cluster(string top, string ofQueen, string problem)
    {
        File.WriteAllText(_scratch["cluster.json"], $$"""{ "name": "s", {{top}} "queens": [{ {{Queen}} {{ofQueen}} }] }""");

        Assert.Contains(problem, Assert.Throws<UsageException>(() => ClusterOption.Load(_scratch["cluster.json"])).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Import_is_refused_if_it_does_not_fit_the_quota_or_would_meet_controllers()
    {
        var import = new HistoryImport(compacted: -1);
        for (int i = 2; i < 12; i++) Assert.True(import.TryPut(i, [.. "/registry/"u8, (byte)i], new byte[1 << 20], i, 1, 0));
        KeyValueStore state = import.Finish();

        EtcdImport.CheckQuota(state, 13L << 20, "it", ConsoleReporter.Instance);

        Assert.Contains("need 10 MiB, and the quota is 8 MiB. Set it to at least 13 MiB",
            Assert.Throws<UsageException>(() => EtcdImport.CheckQuota(state, 8L << 20, "it", ConsoleReporter.Instance)).Message,
            StringComparison.Ordinal);
        Assert.Contains("storeOnly", Assert.Throws<UsageException>(() => EtcdImport.CheckNoKubernetes(state)).Message,
            StringComparison.Ordinal);
    }

    public void Dispose() => _scratch.Dispose();
}
