using Hive.Platform;
using Hive.Queen.Core;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class StallTests
{
    /// <summary>The fixture would lengthen the default, and with it the time until a stall.</summary>
    private static readonly QueenLimits Prompt = new() { RequestTimeout = TimeSpan.FromSeconds(6) };

    [Fact]
    public async Task Member_with_a_stalled_disk_refuses_calls_until_the_disk_returns()
    {
        using var disk = new ManualResetEventSlim(true);
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, Prompt, start: false);
        cluster.OptionsOf = (at, options) => at == 0 ? options with { Disk = new SyncDisk(options.Disk, disk.Wait) } : options;
        for (int at = 0; at < 3; at++) await cluster.StartMemberAsync(at);
        await cluster.Eventually(() => !cluster.Running.Any(member => member.IsRebuilding), "a founded cluster");
        await cluster.MustPutAsync(0, "key", "before");
        CancellationToken outdated = cluster[0].Alarm.Outdated;
        disk.Reset();
        try
        {
            await cluster.MustPutAsync(1, "key", "after");
            Task<ReadResult> waiting = cluster[0].ReadAsync(default).AsTask();
            await cluster.Eventually(() => cluster[0].Alarm.Stall == new QueenStall(StallCause.Disk, true)
                && outdated.IsCancellationRequested && waiting.IsCompleted, "the stall is noticed");

            Assert.NotEqual(QueenCode.Ok, (await waiting).Code);
            Assert.Equal(QueenCode.NoLeader, (await cluster[0].ProposeAsync(LocalCluster.Put("key", "refused"), default)).Code);
            Assert.Contains(cluster[0].Status.Errors, error => error.Contains("its disk", StringComparison.Ordinal));
        }
        finally
        {
            disk.Set();
        }
        await cluster.Eventually(async () => (await cluster[0].ReadAsync(default)).Code == QueenCode.Ok, "it serves again");
        Assert.Equal("after", LocalCluster.Value(cluster[0].Store.Snapshot(), "key"));
        Assert.Contains(cluster.Lines, line => line.Contains("does not advance: its disk", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Loop_that_is_blocked_by_its_log_is_noticed()
    {
        using var reader = new ManualResetEventSlim();
        await using LocalCluster cluster = await LocalCluster.StartAsync(1, Prompt, start: false);
        void Log(QueenLogLevel _, string line)
        {
            if (line.Contains("Leader in term", StringComparison.Ordinal)) reader.Wait();
        }
        cluster.OptionsOf = (_, options) => options with { Log = Log };
        try
        {
            await cluster.StartMemberAsync(0);
            await cluster.Eventually(() => cluster[0].Alarm.Stall == new QueenStall(StallCause.Loop, false), "the stall is noticed");
        }
        finally
        {
            reader.Set();
        }
        await cluster.Eventually(() => cluster[0].Alarm.Stall == default, "it advances again");
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Busy_work_is_late_only_if_it_falls_behind(ulong slowness, bool isLate)
    {
        var backlog = new Backlog(limit: 10);
        for (ulong tick = 0; tick < 100; tick++) backlog.Tick(wanted: tick + 3, reached: tick / slowness);
        Assert.Equal(isLate, backlog.IsLate);
    }

    [Fact]
    public void Goal_that_is_set_while_an_earlier_one_is_open_is_late_after_its_own_limit()
    {
        var backlog = new Backlog(limit: 10);
        backlog.Tick(wanted: 1, reached: 0);
        for (int tick = 0; tick < 10; tick++) backlog.Tick(wanted: 2, reached: tick < 8 ? 0UL : 1);
        Assert.False(backlog.IsLate);
        backlog.Tick(wanted: 2, reached: 1);
        Assert.True(backlog.IsLate);
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(4, true)]
    public void Goal_that_is_learnt_late_counts_from_the_tick_at_which_it_was_unknown(ulong reached, bool isLate)
    {
        var backlog = new Backlog(limit: 10);
        for (int tick = 0; tick < 8; tick++) backlog.Tick(Backlog.Unknown, reached: 0);
        backlog.Learn(5);
        for (int tick = 0; tick < 3; tick++) backlog.Tick(wanted: 6, reached);
        Assert.Equal(isLate, backlog.IsLate);
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(6, true)]
    public void Late_work_recovers_only_if_it_lags_by_less_than_half_the_limit(ulong lag, bool isLate)
    {
        var backlog = new Backlog(limit: 10);
        for (ulong tick = 1; tick < 100; tick++) backlog.Tick(wanted: tick, reached: tick < 20 ? 0 : tick - lag);
        Assert.Equal(isLate, backlog.IsLate);
    }

    [Fact]
    public void Lock_tells_a_used_folder_from_one_that_cannot_be_written()
    {
        string folder = Directory.CreateTempSubdirectory("hive-lock-").FullName;
        using (DirectoryLock.TryTake(folder)) Assert.Null(DirectoryLock.TryTake(folder));
        Directory.Delete(folder, recursive: true);
        Assert.ThrowsAny<IOException>(() => DirectoryLock.TryTake(folder));
    }
}
