using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>
/// A leader that still sends heartbeats but cannot keep up, with real processes. They run as
/// <c>hive etcd</c>, whose long election time-out keeps the followers from replacing it first.
/// </summary>
public sealed class StrainTests : IAsyncLifetime
{
    private const int Members = 3;

    private readonly string _folder = Directory.CreateTempSubdirectory("hive-strain-").FullName;
    private readonly IReadOnlyList<string> _addresses = TestCluster.FreeAddresses(2 * Members);
    private readonly List<Running> _running = [];

    [Fact]
    public async Task Leader_without_enough_processor_time_hands_over_with_a_reason()
    {
        for (int member = 0; member < Members; member++) Start(member);
        for (int member = 0; member < Members; member++) await Client(member).UntilAsync("/health");
        await Client(0).MustAsync("put", "key", "before");
        bool[] leads = await Task.WhenAll(Enumerable.Range(0, Members).Select(LeadsAsync));
        int leader = Array.IndexOf(leads, true);

        await StarveUntilLeaderHandsOverAsync(leader);

        await Client(leader).MustAsync("put", "other", "after");
        Assert.Equal("key\nbefore\nother\nafter\n", await Client(leader).MustAsync("get", "", "--prefix"));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (Running running in _running) await running.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private string Peer(int member) => "http://" + _addresses[member];

    private Etcdctl Client(int member) => new("http://" + _addresses[Members + member], []);

    private void Start(int member)
    {
        string cluster = string.Join(',', Enumerable.Range(0, Members).Select(other => $"m{other}={Peer(other)}"));
        string client = Client(member).Endpoint;
        _running.Add(new Running(Tool.Start(Tool.Hive,
        [
            "etcd", "--name", $"m{member}", "--data-dir", Path.Combine(_folder, $"m{member}"), "--initial-cluster", cluster,
            "--listen-peer-urls", Peer(member), "--listen-client-urls", client, "--advertise-client-urls", client,
            "--election-timeout", "5000",
        ])));
    }

    /// <summary>Waits until the member knows a leader, and returns whether that is the member itself.</summary>
    private async Task<bool> LeadsAsync(int member)
    {
        JsonNode status = new JsonObject();
        await Client(member).UntilAsync("/v3/maintenance/status", [], answer =>
        {
            status = JsonNode.Parse(answer)!;
            return $"{status["leader"]}" is not ("" or "0");
        });
        return $"{status["leader"]}" == $"{status["header"]!["member_id"]}";
    }

    private async Task StarveUntilLeaderHandsOverAsync(int leader)
    {
        Running slow = _running[leader];
        using var stop = new CancellationTokenSource();
        Task starving = Task.Factory.StartNew(
            () => Starve(slow.Process.Id, stop.Token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            const string Reason = "hands over its leadership: its CPU";
            await Poll.UntilAsync(() => slow.Lines.Any(line => line.Contains(Reason, StringComparison.Ordinal)), "the leader hands over");
            await Poll.UntilAsync(async () => !await LeadsAsync(leader), "another member leads");
        }
        finally
        {
            await stop.CancelAsync();
            await starving;
        }
    }

    /// <summary>The pauses are much longer than those that a busy machine gives the followers.</summary>
    private static void Starve(int process, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            Signals.Send(process, Signal.Stop);
            stop.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(800));
            Signals.Send(process, Signal.Continue);
            stop.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(300));
        }
    }
}
