using Hive.Configuration;
using Hive.Hosting;
using Hive.Platform.Loops;
using Hive.TestKit;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Tests.Loops;

/// <summary>The loops that a real queen and a real drone register. Both run in this process.</summary>
public sealed class HostLoopTests : IAsyncLifetime
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>These show that each part of a host uses the host's supervisor.</summary>
    private static readonly string[] OfEachPartOfQueen = ["store-space", "token-expiry", "tasks", "alerts", "backups", "snapshots"];
    private static readonly string[] OfEachPartOfDrone = ["pods", "routes", "network-policies", "settings"];

    private readonly FakeTimeProvider _clock = new();
    private readonly FaultyLoops _ofQueen, _ofDrone;
    private TestCluster? _cluster;
    private QueenHost? _queen;
    private DroneHost? _drone;

    public HostLoopTests() => (_ofQueen, _ofDrone) = (new FaultyLoops(_clock), new FaultyLoops(_clock));

    private FaultyLoops[] Both => [_ofQueen, _ofDrone];

    [Fact]
    public async Task Each_loop_recovers_from_an_exception_and_a_hang_and_why_names_one_that_does_not()
    {
        TestCluster cluster = await StartAsync();
        await UntilNoneAsync(loops => loops.NotYetHung, "not hung");

        _clock.Pass(Both.SelectMany(loops => loops.Hung.Values).Max(one => one.Loop.Deadline) + TimeSpan.FromMinutes(1));

        Assert.Empty(OfEachPartOfQueen.Except(_ofQueen.Hung.Keys));
        Assert.Empty(OfEachPartOfDrone.Except(_ofDrone.Hung.Keys));
        Assert.All(Both, AssertAllFaultsAreNoticed);
        await UntilNoneAsync(loops => loops.NotCancelled, "not cancelled");

        foreach (FaultyLoops loops in Both) loops.Release();
        Task ready = cluster.Client.UntilNodesAreReadyAsync(1);
        await _clock.AdvanceUntilAsync(Second / 4, () => ready.IsCompleted, "a ready node");
        await ready;
        await UntilNoneAsync(loops => loops.Failing, "still failing");
        Assert.All(Both.SelectMany(loops => loops.Log), news => Assert.True(news.Exception?.Message is null or "planted", $"{news}"));

        await BreakAsync(_ofQueen, "backups");
        await BreakAsync(_ofDrone, "network-repair");
        await cluster.Client.UntilSaysAsync("/hive/v1/why", "the loop backups of queen-1 keeps failing");
        await cluster.Client.UntilSaysAsync("/hive/v1/why", "the loop network-repair of drone-1 keeps failing");
        await AssertQueenIsExplainedAloneAsync(cluster);
    }

    [Fact]
    public async Task Exception_of_a_loop_that_cannot_be_restarted_ends_its_host()
    {
        foreach (FaultyLoops loops in Both)
        {
            loops.Release();
            loops.IsBroken = loop => loop.EndsProcess;
        }

        await StartAsync();

        Exception[] reasons = await Task.WhenAll(_queen!.Failure, _drone!.Failure).WaitAsync(Poll.Limit);
        Assert.All(reasons, reason => Assert.Equal("planted", reason.Message));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (FaultyLoops loops in Both) loops.Release();
        if (_drone is not null) await _drone.DisposeAsync();
        if (_queen is not null) await _queen.DisposeAsync();
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    private static void AssertAllFaultsAreNoticed(FaultyLoops loops) => Assert.All(loops.Supervisor.Report(), report =>
    {
        (BackgroundLoop loop, CancellationToken cancellation) = loops.Hung[report.Name];
        Assert.StartsWith("a step has not ended", report.Trouble, StringComparison.Ordinal);
        Assert.Equal(!loop.EndsProcess, loops.Log.Any(news => news.Name == loop.Name && news.Exception is not null));
        if (loop.EndsProcess) Assert.False(cancellation.IsCancellationRequested);
    });

    private static async Task AssertQueenIsExplainedAloneAsync(TestCluster cluster)
    {
        string told = (await cluster.HiveAsync("why", "queen/queen-1")).Output;
        Assert.Contains("the loop backups of queen-1 keeps failing", told, StringComparison.Ordinal);
        Assert.DoesNotContain("network-repair", told, StringComparison.Ordinal);
    }

    private async Task<TestCluster> StartAsync()
    {
        Needs.Program("nft");
        TestCluster cluster = _cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        ClusterFile file = ClusterFileReader.Load(Path.Combine(cluster.Folder, "cluster.json"), _ => { });
        _queen = await QueenHost.StartAsync(
            file, file.Queens[0], Path.Combine(cluster.Folder, "queen-1"), NullLoggerFactory.Instance, default, loops: _ofQueen.Supervisor);
        await _queen.CatchUpAsync(Poll.Limit, default);
        _drone = await DroneHost.StartAsync(file, file.Drones[0], Path.Combine(cluster.Folder, "drone-1"), removePodsAtExit: true,
            NullLoggerFactory.Instance, _ => { }, default, _ofDrone.Supervisor);
        return cluster;
    }

    private Task BreakAsync(FaultyLoops loops, string name)
    {
        loops.IsBroken = loop => loop.Name == name;
        return _clock.AdvanceUntilAsync(Second, () => loops.Failing.Any(loop => loop.Name == name && loop.Trouble is not null), name);
    }

    private Task UntilNoneAsync<T>(Func<FaultyLoops, IEnumerable<T>> find, string what) => _clock.AdvanceUntilAsync(
        Second / 4, () => !Both.SelectMany(find).Any(), () => $"{what}: {string.Join(", ", Both.SelectMany(find))}");
}
