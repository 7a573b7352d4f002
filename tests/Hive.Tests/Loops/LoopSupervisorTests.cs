using System.Collections.Concurrent;
using System.Threading.Channels;
using Hive.Platform.Loops;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Tests.Loops;

public sealed class LoopSupervisorTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Check = LoopLimits.CheckEvery;

    private readonly FakeTimeProvider _clock = new();
    private readonly ConcurrentQueue<LoopEvent> _log = [];
    private readonly LoopSupervisor _loops;
    private int _runs;

    public LoopSupervisorTests() => _loops = new LoopSupervisor(_clock) { Log = _log.Enqueue };

    private LoopReport Health => Assert.Single(_loops.Report());

    [Theory]
    [InlineData("exception")]
    [InlineData("escaped timeout")]
    [InlineData("refusal")]
    public async Task Repeated_failure_is_logged_once_and_is_a_trouble_until_a_step_succeeds(string fault)
    {
        BackgroundLoop loop = BackgroundLoop.Every("work", Second, run =>
        {
            if (fault == "exception") throw new InvalidOperationException("planted");
            if (fault == "escaped timeout") throw new OperationCanceledException("planted");
            if (fault == "refusal") run.Fail("planted");
            return Task.CompletedTask;
        });
        await using LoopGroup running = _loops.Start(loop with { Deadline = TimeSpan.FromDays(1) });

        await _clock.AdvanceUntilAsync(Check, () => Health is { Failures: > 3, Trouble: not null }, "a trouble");

        Assert.EndsWith("planted", Assert.Single(_log).Problem, StringComparison.Ordinal);
        Assert.Contains("hive_loop_failing{loop=\"work\"} 1", Metrics(), StringComparison.Ordinal);
        fault = "none";
        await _clock.AdvanceUntilAsync(Check, () => _log.Last().Problem is null, "the recovery");
        Assert.Null(Health.Trouble);
    }

    [Fact]
    public async Task Single_refusal_is_neither_logged_nor_a_trouble()
    {
        await using LoopGroup running = Start(run =>
        {
            run.Fail("planted");
            return run.PauseAsync(Timeout.InfiniteTimeSpan);
        });

        _clock.Pass(TimeSpan.FromHours(1));

        Assert.Equal((1, null, 0), (Health.Failures, Health.Trouble, _log.Count));
    }

    [Fact]
    public async Task Step_that_ignores_its_cancellation_is_a_trouble_and_is_not_started_twice()
    {
        var disk = new TaskCompletionSource();
        await using LoopGroup running = Start(async run =>
        {
            await disk.Task;
            await run.PauseAsync(Timeout.InfiniteTimeSpan);
        });

        _clock.Pass(TimeSpan.FromHours(1));
        (int, string?) whileHung = (_runs, Health.Trouble);
        disk.SetResult();

        Assert.Equal((1, "a step has not ended within 120 s"), whileHung);
        await _clock.AdvanceUntilAsync(Second, () => Health.Trouble is null, "the recovery");
        Assert.Equal(2, _runs);
    }

    [Fact]
    public async Task Step_of_fifty_slow_syncs_gets_a_longer_deadline_and_keeps_it()
    {
        TimeSpan duration = 50 * TimeSpan.FromSeconds(8);
        var begun = Channel.CreateUnbounded<(TaskCompletionSource Work, CancellationToken Cancellation)>();
        await using LoopGroup running = Start(async run =>
        {
            while (true)
            {
                var work = new TaskCompletionSource();
                begun.Writer.TryWrite((work, run.Cancellation));
                await work.Task;
                await run.PauseAsync(Second);
            }
        });
        List<bool> cancelled = [];

        while (cancelled.Count < 5)
        {
            await _clock.AdvanceUntilAsync(Second, () => begun.Reader.Count > 0, "the next step");
            (TaskCompletionSource work, CancellationToken cancellation) = await begun.Reader.ReadAsync();
            _clock.Pass(duration);
            cancelled.Add(cancellation.IsCancellationRequested);
            work.SetResult();
        }

        Assert.Equal([true, true, false, false, false], cancelled);
    }

    [Fact]
    public async Task Pause_of_the_whole_process_is_no_hang()
    {
        await using LoopGroup running = Start(run => Task.Delay(Timeout.Infinite, run.Cancellation));

        _clock.Advance(TimeSpan.FromDays(1));
        _clock.Advance(Check);

        Assert.Equal(0, Health.Failures);
    }

    [Fact]
    public async Task Failed_run_cancels_the_tasks_that_it_has_started()
    {
        CancellationToken left = default;
        await using LoopGroup running = Start(run =>
        {
            left = run.Cancellation;
            throw new InvalidOperationException("planted");
        });

        await Poll.UntilAsync(() => left.IsCancellationRequested, "the cancellation");
    }

    [Fact]
    public async Task Exception_during_the_stop_is_logged_and_not_thrown()
    {
        LoopGroup running = Start(async run =>
        {
            await Task.WhenAny(run.PauseAsync(Timeout.InfiniteTimeSpan));
            throw new InvalidOperationException("planted");
        });

        await running.DisposeAsync();

        Assert.Equal("planted", Assert.Single(_log).Exception?.Message);
        Assert.Empty(_loops.Report());
    }

    [Fact]
    public async Task Exception_of_an_observed_task_is_logged()
    {
        _loops.Observe("write", Task.FromException(new InvalidOperationException("planted")));

        await Poll.UntilAsync(() => _log.Any(news => news is { Name: "write", Problem: "planted" }), "the line in the log");
    }

    private LoopGroup Start(Func<LoopRun, Task> work) => _loops.Start(new BackgroundLoop("work", run =>
    {
        _runs++;
        return work(run);
    }));

    private string Metrics()
    {
        var text = new MetricsText();
        _loops.Write(text);
        return text.ToString();
    }
}
