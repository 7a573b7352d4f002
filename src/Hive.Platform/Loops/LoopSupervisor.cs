using System.Collections.Immutable;

namespace Hive.Platform.Loops;

/// <summary>Starts, observes and restarts the background loops of one queen or drone.</summary>
public sealed class LoopSupervisor(TimeProvider time) : IMetricsSource
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<Exception> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ImmutableList<SupervisedLoop> _loops = [];

    /// <summary>Exists only while there are loops.</summary>
    private ITimer? _watchdog;

    /// <summary>Gets failures and recoveries. A failure that repeats itself is passed on once.</summary>
    public Action<LoopEvent> Log { get; init; } = static _ => { };

    /// <summary>Runs at the end of each step. Tests throw or hang here.</summary>
    public Func<BackgroundLoop, CancellationToken, Task>? InjectFault { get; init; }

    /// <summary>Completes with the exception of a loop that has <see cref="BackgroundLoop.EndsProcess"/>.</summary>
    public Task<Exception> Failure => _failure.Task;

    /// <summary>Starts the loops in this order. Each runs on the caller's thread until it first waits.</summary>
    public LoopGroup Start(params IEnumerable<BackgroundLoop> loops) =>
        new(stop => Task.WhenAll(loops.Select(loop => RunAsync(loop, stop))));

    /// <summary>Logs the exception of a single task for which its caller does not wait.</summary>
    public void Observe(string name, Task task) => _ = task.ContinueWith(
        failed => Log(new LoopEvent(name, failed.Exception!.GetBaseException().Message, failed.Exception)),
        CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    /// <summary>The loops that have not ended, by name. Of loops with the same name, the one that has failed longest counts.</summary>
    public LoopReport[] Report() =>
    [
        .. _loops.Select(loop => loop.Health.Report())
            .OrderBy(loop => loop.Name, StringComparer.Ordinal)
            .ThenByDescending(loop => loop.FailingSeconds)
            .DistinctBy(loop => loop.Name),
    ];

    public MemberReport AddTo(MemberReport report) => report with { Loops = Report() };

    public void Write(MetricsText text)
    {
        LoopReport[] loops = Report();
        Each("hive_loop_failures_total", "counter", "Exceptions, refusals and failed deadline checks of a loop.", loop => loop.Failures);
        Each("hive_loop_failing", "gauge", "1 while a loop keeps failing.", loop => loop.Trouble is null ? 0 : 1);
        Each("hive_loop_success_age_seconds", "gauge", "Time since the last successful step of a loop.", loop => loop.SuccessAgeSeconds);

        void Each(string name, string type, string help, Func<LoopReport, long?> read)
        {
            text.Family(name, type, help);
            foreach (LoopReport loop in loops)
            {
                if (read(loop) is { } value) text.Sample(name, $"loop={MetricsText.Quoted(loop.Name)}", value);
            }
        }
    }

    internal void EndProcess(Exception reason) => _failure.TrySetResult(reason);

    private TimeSpan UntilCheck => Beat.UntilNext(LoopLimits.CheckEvery, time);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stop)
    {
        var supervised = new SupervisedLoop(loop, this, time);
        lock (_gate)
        {
            _loops = _loops.Add(supervised);
            _watchdog ??= time.CreateTimer(_ => CheckDeadlines(), null, UntilCheck, Timeout.InfiniteTimeSpan);
        }
        await supervised.RunAsync(stop);
        Remove(supervised);
    }

    private void Remove(SupervisedLoop loop)
    {
        lock (_gate)
        {
            _loops = _loops.Remove(loop);
            if (!_loops.IsEmpty) return;
            _watchdog?.Dispose();
            _watchdog = null;
        }
    }

    private void CheckDeadlines()
    {
        foreach (SupervisedLoop loop in _loops) loop.CheckDeadline();
        lock (_gate) _watchdog?.Change(UntilCheck, Timeout.InfiniteTimeSpan);
    }
}
