using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.AsEtcd;

/// <summary>Real processes of <c>hive etcd</c>, started as units of etcd start them.</summary>
public sealed class EtcdMemberTests : IAsyncLifetime, IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly List<Running> _running = [];
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(9);

    [Fact]
    public async Task Three_members_with_TLS_go_on_from_a_snapshot_of_etcd()
    {
        (string keys, string lease) = await SaveSnapshotOfEtcdAsync();
        using var authority = new OwnAuthority(_scratch["pki"]);
        string cluster = string.Join(',', Enumerable.Range(0, 3).Select(i => $"m{i}={Peer(i, "https")}"));
        for (int i = 0; i < 3; i++)
        {
            (string certificate, string key) = authority.Issue($"m{i}");
            (await Tool.RunAsync(Tool.Hive, ["snapshot", "restore", _scratch["etcd.db"], "--data-dir", _scratch[$"m{i}"], "--name", $"m{i}",
                "--initial-cluster", cluster])).Must();
            Start(i, "https", "--initial-cluster", cluster, "--cert-file", certificate, "--key-file", key, "--peer-cert-file", certificate,
                "--peer-key-file", key, "--peer-client-cert-auth=true", "--peer-trusted-ca-file", authority.Certificate,
                "--listen-metrics-urls", $"http://127.0.0.1:{_ports[6 + i]}", "--auto-compaction-retention=8");
        }
        Etcdctl As(string user, int i) => new(Client(i, "https"), ["--cacert", authority.Certificate, "--user", user]);
        for (int i = 0; i < 3; i++) await OnceServingAsync(As("root:secret", i), "get", "a");

        Assert.Equal(keys, await KeysAsync(As("root:secret", 1)));
        Assert.Equal("a\n2\n", await As("ann:hers", 0).MustAsync("get", "a", "--rev=3"));
        Assert.Contains("TTL(600s)", await As("root:secret", 2).MustAsync("lease", "timetolive", lease), StringComparison.Ordinal);
        (await As("ann:hers", 0).RunAsync(["get", "a", "--rev=2"])).MustFail("required revision has been compacted");
        (await As("ann:hers", 0).RunAsync(["put", "a", "4"])).MustFail("permission denied");
        (await As("ann:wrong", 0).RunAsync(["get", "a"])).MustFail("authentication failed");
        await OnceServingAsync(As("root:secret", 0), "put", "after", "the move");
        Assert.Equal("after\nthe move\n", await As("root:secret", 2).MustAsync("get", "after"));

        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{_ports[6]}") };
        using var login = new StringContent("""{"name":"root","password":"secret"}""");
        Assert.Contains("etcd_server_has_leader", await http.GetStringAsync(new Uri("/metrics", UriKind.Relative)),
            StringComparison.Ordinal);
        Assert.False((await http.PostAsync(new Uri("/v3/auth/authenticate", UriKind.Relative), login)).IsSuccessStatusCode);
    }

    [Fact]
    public async Task Member_joins_with_the_variables_that_etcdctl_prints_and_keeps_its_identity()
    {
        Start(0, "http", "--initial-cluster", $"m0={Peer(0, "http")}");
        Etcdctl first = new(Client(0, "http"), []), second = new(Client(1, "http"), []);
        await OnceServingAsync(first, "put", "k", "v");
        string added = await first.MustAsync("member", "add", "m1", "--learner", "--peer-urls", Peer(1, "http"));
        string id = added.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        Dictionary<string, string> variables = added.Split('\n').Where(line => line.StartsWith("ETCD_", StringComparison.Ordinal))
            .Select(line => line.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1].Trim('"'));
        (await first.RunAsync(["member", "promote", id])).MustFail("in sync with leader");
        File.CreateSymbolicLink(_scratch["etcd"], Tool.Hive);

        _running.Add(new Running(Tool.Start(_scratch["etcd"], Flags(1, "http"), variables)));
        await second.UntilAsync("/version", log: Logs);
        // The learner gets the second write after the leader has its answer to the first.
        foreach (string version in (string[])["2", "3"])
        {
            await first.MustAsync("put", "k", "v");
            await second.UntilAsync("/v3/kv/range", new() { ["key"] = "aw==", ["serializable"] = true },
                answer => $"{JsonNode.Parse(answer)!["kvs"]?[0]?["version"]}" == version, Logs);
        }
        await first.MustAsync("member", "promote", id);
        await _running[1].InterruptAsync();
        _running.Add(new Running(Tool.Start(_scratch["etcd"], Flags(1, "http"), variables)));
        await OnceServingAsync(second, "get", "k");
        // A member publishes its name in the background.
        await second.UntilAsync("/v3/cluster/member/list", [], list => list.Contains("\"m1\"", StringComparison.Ordinal), Logs);

        Assert.Equal(0, await _running[1].EndAsync());
        Assert.Equal("k\nv\n", await second.MustAsync("get", "", "--prefix"));
        Assert.Contains($"{id}, started, m1, {Peer(1, "http")}, {Client(1, "http")}, false", await second.MustAsync("member", "list"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Folder_of_etcd_is_not_taken_for_an_empty_one_and_a_damaged_snapshot_leaves_nothing()
    {
        Directory.CreateDirectory(_scratch["m0/member/snap"]);
        await File.WriteAllBytesAsync(_scratch["etcd.db"], [.. new byte[16], 0xED, 0xDA, 0x0C, 0xED, .. new byte[8192 + 12]]);

        (await Tool.RunAsync(Tool.Hive, ["etcd", .. Flags(0, "http")])).MustFail($"hive snapshot restore FILE --data-dir {_scratch["m0"]}");
        (await Tool.RunAsync(Tool.Hive, ["snapshot", "restore", _scratch["etcd.db"], "--data-dir", _scratch["m0"]])).MustFail("checksum");

        Assert.Equal([_scratch["m0/member"]], Directory.GetFileSystemEntries(_scratch["m0"]));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (Running running in _running) await running.DisposeAsync();
    }

    public void Dispose() => _scratch.Dispose();

    private static async Task<string> KeysAsync(Etcdctl client)
    {
        JsonNode answer = JsonNode.Parse(await client.MustAsync("get", "", "--prefix", "-w", "json"))!;
        return $"{answer["header"]!["revision"]} {answer["kvs"]}";
    }

    private async Task<(string Keys, string Lease)> SaveSnapshotOfEtcdAsync()
    {
        await using EtcdProcess etcd = await EtcdProcess.StartAsync();
        string lease = (await etcd.Client.MustAsync("lease", "grant", "600")).Split(' ')[1];
        string[] steps =
        [
            "put a 1", "put a 2", "put gone x", "compact 3 --physical", "put a 3", "del gone", $"put held x --lease={lease}",
            $"put large {new string('x', 50_000)}", "user add root:secret", "user grant-role root root", "user add ann:hers",
                "role add reader",
            "role grant-permission reader read a", "user grant-role ann reader", "auth enable",
        ];
        foreach (string step in steps) await etcd.Client.MustAsync(step.Split(' '));
        var root = new Etcdctl(etcd.Client.Endpoint, ["--user", "root:secret"]);
        await root.MustAsync("snapshot", "save", _scratch["etcd.db"]);
        return (await KeysAsync(root), lease);
    }

    private string Peer(int member, string scheme) => $"{scheme}://127.0.0.1:{_ports[member]}";

    private string Client(int member, string scheme) => $"{scheme}://127.0.0.1:{_ports[3 + member]}";

    private string[] Flags(int member, string scheme) =>
    [
        "--data-dir", _scratch[$"m{member}"], "--listen-peer-urls", Peer(member, scheme), "--listen-client-urls", Client(member, scheme),
        "--advertise-client-urls", Client(member, scheme),
    ];

    private void Start(int member, string scheme, params string[] more) =>
        _running.Add(new Running(Tool.Start(Tool.Hive, ["etcd", "--name", $"m{member}", .. Flags(member, scheme), .. more])));

    /// <summary>Waits until the member is healthy, and then runs a command, which must succeed.</summary>
    private async Task OnceServingAsync(Etcdctl client, params string[] words)
    {
        await client.UntilAsync("/health", log: Logs);
        await client.MustAsync(words);
    }

    private string Logs() => string.Join('\n', _running.SelectMany(running => running.Lines));
}
