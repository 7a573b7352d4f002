namespace Hive.Drone.Shell;

/// <summary>Lets one task at a time work on a volume, and can interrupt that task.</summary>
internal sealed class ReplicaTurns(TimeProvider clock)
{
    private readonly Gates _turns = new();
    private readonly Lock _gate = new();
    private (CancellationTokenSource Interruption, bool IsReceiving)? _running;

    /// <summary>Returns false if the work was interrupted.</summary>
    public async Task<bool> TryRunAsync(Func<CancellationToken, Task> work, bool isReceiving, CancellationToken cancellation)
    {
        try
        {
            await _turns.RunAsync("", () => RunInterruptiblyAsync(work, isReceiving, cancellation));
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    public void Interrupt()
    {
        // A timer cancels, so that the work does not go on under the lock.
        lock (_gate) _running?.Interruption.CancelAfter(TimeSpan.Zero);
    }

    public void InterruptReceiving()
    {
        lock (_gate)
        {
            if (_running is { IsReceiving: true }) Interrupt();
        }
    }

    private async Task RunInterruptiblyAsync(Func<CancellationToken, Task> work, bool isReceiving, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        using var interruption = new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(interruption.Token, cancellation);
        lock (_gate) _running = (interruption, isReceiving);
        try
        {
            await work(stop.Token);
        }
        finally
        {
            lock (_gate) _running = null;
        }
    }
}
