namespace Hive.Images.Store;

/// <summary>Lets the disk write while layers are unpacked, so that the flush at the end is short. Thread-safe.</summary>
internal sealed class EarlyFlush(Action flush)
{
    public const long StepBytes = 32 << 20;
    private readonly Lock _lock = new();
    private Task _early = Task.CompletedTask;
    private long _bytes;

    /// <summary>Counts written bytes. After each step it starts a flush, unless one runs or has failed.</summary>
    public void Count(long bytes)
    {
        lock (_lock)
        {
            _bytes += bytes;
            if (_bytes < StepBytes || !_early.IsCompletedSuccessfully) return;
            _bytes = 0;
            _early = Task.Factory.StartNew(flush, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    /// <summary>Flushes everything. It also throws the failure of an early flush, because the kernel reports a lost write once.</summary>
    public void Finish()
    {
        flush();
        Task early;
        lock (_lock) early = _early;
        try
        {
            early.GetAwaiter().GetResult();
        }
        finally
        {
            lock (_lock)
            {
                if (_early == early) (_early, _bytes) = (Task.CompletedTask, 0);
            }
        }
    }
}
