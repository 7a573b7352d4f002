namespace Hive.Platform;

/// <summary>Lets the periodic loops of a process wake together. Waking the thread pool costs more than most of their rounds.</summary>
public static class Beat
{
    /// <summary>Waits for the next multiple of the period that is at least a tenth of it away.</summary>
    public static Task NextAsync(TimeSpan period, TimeProvider time, CancellationToken cancellation)
    {
        TimeSpan left = period - TimeSpan.FromTicks(time.GetElapsedTime(0).Ticks % period.Ticks);
        return Task.Delay(left < period / 10 ? left + period : left, time, cancellation);
    }
}
