using System.Diagnostics.CodeAnalysis;

namespace Hive.Drone.Shell;

/// <summary>Runs one piece of long work beside the rounds of a volume. The caller runs one method at a time.</summary>
[SuppressMessage("Design", "CA1001", Justification = "StopAsync disposes the source, and the owner calls it before it ends.")]
internal sealed class SideTask(TimeProvider clock)
{
    private Task _running = Task.CompletedTask;
    private CancellationTokenSource? _stop;

    public bool IsRunning => !_running.IsCompleted;

    /// <summary>Throws the unexpected failure of the former work.</summary>
    public async Task StartAsync(Func<CancellationToken, Task> work)
    {
        Invariant.Check(!IsRunning);
        await StopAsync();
        _stop = new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock);
        _running = work(_stop.Token);
    }

    /// <summary>Returns when the work has ended, or after the timeout.</summary>
    public async Task WaitAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        // StopAsync throws a failure of the work.
        const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;
        await _running.WaitAsync(timeout, clock, cancellation).ConfigureAwait(Quietly);
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Returns when the work has ended. Throws its unexpected failure.</summary>
    public async Task StopAsync()
    {
        if (_stop is null) return;
        using CancellationTokenSource stop = _stop;
        _stop = null;

        // A timer cancels, so that the work does not go on inside this call.
        if (IsRunning) stop.CancelAfter(TimeSpan.Zero);
        try
        {
            await _running;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The work has followed this call.
        }
    }
}
