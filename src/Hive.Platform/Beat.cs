namespace Hive.Platform;

/// <summary>Lets the periodic loops of a process wake together. Waking the thread pool costs more than most of their rounds.</summary>
public static class Beat
{
    /// <summary>The time until the next multiple of the period that is at least a tenth of it away.</summary>
    public static TimeSpan UntilNext(TimeSpan period, TimeProvider time)
    {
        TimeSpan left = period - TimeSpan.FromTicks(time.GetElapsedTime(0).Ticks % period.Ticks);
        return left < period / 10 ? left + period : left;
    }
}
