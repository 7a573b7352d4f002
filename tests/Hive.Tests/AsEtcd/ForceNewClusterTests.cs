using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.AsEtcd;

/// <summary>Three members are killed, and only the first returns. The real etcd must pass the same steps.</summary>
public sealed class ForceNewClusterTests : IAsyncLifetime, IDisposable
{
    private const string Force = "--force-new-cluster";
    private const int Keys = 10, Added = 3;

    private readonly Scratch _scratch = new();
    private readonly Dictionary<int, Running> _running = [];
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(8);
    private bool _isHive = true;

    private Etcdctl First => new(Client(0), []);

    private string Founders => string.Join(',', Enumerable.Range(0, 3).Select(member => $"m{member}={Peer(member)}"));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Survivor_keeps_ids_keys_and_leases_and_takes_new_members(bool isHive)
    {
        _isHive = isHive;
        string lease = await FoundAndWriteAsync();
        (string ids, _) = await HeaderAsync();
        string self = (await MembersAsync()).Single(line => line.Contains(", m0, ", StringComparison.Ordinal));
        await KillAllAsync();

        await StartFirstAsync(Force);
        (string idsAfter, long revision) = await HeaderAsync();
        Assert.Equal(ids, idsAfter);
        Assert.Equal([self], await MembersAsync());
        Assert.Equal(Keys, await CountKeysAsync(First));
        Assert.Contains("attached keys([k0])", await First.MustAsync("lease", "timetolive", lease, "--keys"), StringComparison.Ordinal);

        await KillAllAsync();
        await StartFirstAsync(Force);
        Assert.Equal((ids, revision), await HeaderAsync());

        await First.MustAsync("member", "add", $"m{Added}", "--peer-urls", Peer(Added));
        Start(Added, "--initial-cluster", $"m0={Peer(0)},m{Added}={Peer(Added)}", "--initial-cluster-state", "existing");
        var added = new Etcdctl(Client(Added), []);
        await added.UntilAsync("/health", log: Logs);
        Assert.Equal(Keys, await CountKeysAsync(added));

        await KillAllAsync();
        if (isHive) await ConfirmForgottenFlagAsync();
        await StartFirstAsync(Force);
        Assert.Equal([self], await MembersAsync());
    }

    [Fact]
    public async Task Snapshot_of_a_restarted_survivor_is_complete_or_refused()
    {
        await FoundAndWriteAsync();
        await KillAllAsync();
        Start(0);
        await First.UntilAsync("/version", log: Logs);

        ToolResult saved = await First.RunAsync(["snapshot", "save", _scratch["saved.db"]]);

        // The kill may come before or after the member has noted its last applied entry.
        bool isSaved = saved.ExitCode == 0;
        ToolResult last = isSaved ? await Tool.RunAsync(Tool.Hive, ["snapshot", "verify", _scratch["saved.db"]]) : saved;
        Assert.Contains(isSaved ? $" {Keys} keys" : Force, last.All, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_that_was_left_out_is_told_the_commands_of_etcd()
    {
        await FoundAndWriteAsync();
        await KillAllAsync();
        await StartFirstAsync(Force);

        Start(1, "--initial-cluster", Founders);

        await _running[1].UntilAsync(lines => lines.Any(line => line.Contains("has left m1 out", StringComparison.Ordinal)));
        string advice = _running[1].Lines.First(line => line.Contains("has left m1 out", StringComparison.Ordinal));
        Assert.Matches($"etcdctl member add.*{Force}", advice);
    }

    [Fact]
    public async Task Survivor_at_another_address_takes_members_after_the_advised_update()
    {
        await FoundAndWriteAsync();
        await KillAllAsync();
        Start(0, "--listen-peer-urls", Peer(1), "--initial-advertise-peer-urls", Peer(1), Force);
        await First.UntilAsync("/health", log: Logs);

        string advice = _running[0].Lines.Single(line => line.Contains("`etcdctl member update", StringComparison.Ordinal));
        await First.MustAsync(advice.Split('`')[1].Split(' ')[1..]);

        await First.MustAsync("member", "add", $"m{Added}", "--peer-urls", Peer(Added));
        Start(Added, "--initial-cluster", $"m0={Peer(1)},m{Added}={Peer(Added)}", "--initial-cluster-state", "existing");
        await new Etcdctl(Client(Added), []).UntilAsync("/health", log: Logs);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => KillAllAsync();

    public void Dispose() => _scratch.Dispose();

    private static async Task<long> CountKeysAsync(Etcdctl client) =>
        (long?)JsonNode.Parse(await client.MustAsync("get", "k", "--prefix", "-w", "json"))!["count"] ?? 0;

    /// <summary>Returns the lease of the first key.</summary>
    private async Task<string> FoundAndWriteAsync()
    {
        for (int member = 0; member < 3; member++) Start(member, "--initial-cluster", Founders);
        await First.UntilAsync("/health", log: Logs);
        await First.UntilAsync("/v3/cluster/member/list", [], list => list.Contains(Client(0), StringComparison.Ordinal), Logs);
        string lease = (await First.MustAsync("lease", "grant", "100")).Split(' ')[1];
        await First.MustAsync("put", "k0", "v", $"--lease={lease}");
        for (int key = 1; key < Keys; key++) await First.MustAsync("put", $"k{key}", "v");
        // etcd stores its commit index with the next entry, and forgets later entries when it is forced.
        if (!_isHive) await First.MustAsync("put", "last", "v");
        return lease;
    }

    /// <summary>A new epoch stops the other members, so Hive does not take a flag that was left on for the owner's decision.</summary>
    private async Task ConfirmForgottenFlagAsync()
    {
        Start(0, "--initial-cluster", Founders, Force);
        await _running[0].UntilAsync(lines => lines.Any(line => line.Contains("is left from the last start", StringComparison.Ordinal)));
        await KillAllAsync();
        File.Delete(Path.Combine(_scratch["m0"], "hive", "forced"));
    }

    private async Task<(string Ids, long Revision)> HeaderAsync()
    {
        JsonNode header = JsonNode.Parse(await First.MustAsync("get", "k0", "-w", "json"))!["header"]!;
        return ($"{header["cluster_id"]} {header["member_id"]}", (long)header["revision"]!);
    }

    private async Task<string[]> MembersAsync() =>
        (await First.MustAsync("member", "list")).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private Task StartFirstAsync(string flag)
    {
        Start(0, "--initial-cluster", Founders, flag);
        return First.UntilAsync("/health", log: Logs);
    }

    private void Start(int member, params string[] more)
    {
        string[] flags =
        [
            "--name", $"m{member}", "--data-dir", _scratch[$"m{member}"], "--listen-peer-urls", Peer(member),
            "--initial-advertise-peer-urls", Peer(member), "--listen-client-urls", Client(member),
            "--advertise-client-urls", Client(member), .. more,
        ];
        _running.Add(member, new Running(_isHive ? Tool.Start(Tool.Hive, ["etcd", .. flags]) : Tool.Start("etcd", flags)));
    }

    private async Task KillAllAsync()
    {
        await Task.WhenAll(_running.Values.Select(running => running.DisposeAsync().AsTask()));
        _running.Clear();
    }

    private string Peer(int member) => $"http://127.0.0.1:{_ports[member]}";

    private string Client(int member) => $"http://127.0.0.1:{_ports[4 + member]}";

    private string Logs() => string.Join('\n', _running.Values.SelectMany(running => running.Lines));
}
