namespace Hive.Platform.Loops;

/// <summary>Restarts one loop after each failure. The previous run must end first, so no step runs twice at once.</summary>
internal sealed class SupervisedLoop(BackgroundLoop loop, LoopSupervisor supervisor, TimeProvider time)
{
    private readonly Lock _gate = new();

    /// <summary>Null between two runs.</summary>
    private LoopRun? _run;

    /// <summary>The cancellation of the current run after a missed deadline. Null if there was none.</summary>
    private Task? _interruption;

    public LoopHealth Health { get; } = new(loop, time, supervisor.Log);

    /// <summary>Ends at the stop, or when the loop needs no further run. Never throws.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            Exception? failure = await RunOnceAsync(stop);
            if (failure is null || stop.IsCancellationRequested) return;
            if (loop.EndsProcess)
            {
                supervisor.EndProcess(failure);
                return;
            }
            const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;
            await Task.Delay(Health.EndFailedRun(), time, stop).ConfigureAwait(Quietly);
        }
    }

    public void CheckDeadline()
    {
        if (!Health.CheckDeadline() || loop.EndsProcess) return;
        lock (_gate) _interruption ??= _run?.CancelAsync();
    }

    public async Task EndStepAsync(CancellationToken cancellation)
    {
        if (supervisor.InjectFault is { } inject) await inject(loop, cancellation);
        // A step that swallows its cancellation has not succeeded.
        cancellation.ThrowIfCancellationRequested();
        Health.EndStep();
    }

    /// <summary>Returns null if the loop has finished its work.</summary>
    private async Task<Exception?> RunOnceAsync(CancellationToken stop)
    {
        using var source = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var run = new LoopRun(this, source, time);
        lock (_gate)
        {
            Invariant.Check(_run is null);
            (_run, _interruption) = (run, null);
        }
        Health.BeginRun();
        try
        {
            await loop.RunAsync(run);
            await run.EndStepAsync();
            Health.Recover();
            return null;
        }
        catch (Exception failure)
        {
            bool wasCancelled;
            lock (_gate) wasCancelled = stop.IsCancellationRequested || _interruption is not null;
            if (failure is not OperationCanceledException || !wasCancelled) Health.Threw(failure);
            return failure;
        }
        finally
        {
            await EndAsync(run);
        }
    }

    /// <summary>Cancels the tasks that the run has left behind.</summary>
    private async Task EndAsync(LoopRun run)
    {
        lock (_gate) _run = null;
        try
        {
            await (_interruption ?? run.CancelAsync());
        }
        catch (AggregateException ofCallbacks)
        {
            Health.Threw(ofCallbacks);
        }
    }
}
