namespace Hive.Platform.Loops;

/// <summary>Loops that stop together. Their owner disposes the group before anything that they use.</summary>
public sealed class LoopGroup : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;
    private int _isStopped;

    internal LoopGroup(Func<CancellationToken, Task> run) => _running = run(_stop.Token);

    /// <summary>Cancels the loops, and waits for their end. May be called more than once, and throws none of their exceptions.</summary>
    public async ValueTask DisposeAsync()
    {
        bool isFirst = Interlocked.Exchange(ref _isStopped, 1) == 0;
        if (isFirst) await _stop.CancelAsync();
        await _running;
        if (isFirst) _stop.Dispose();
    }
}
