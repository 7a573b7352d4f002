namespace Hive.Benchmarks.Scale;

/// <summary>Lets a drone's client skip the time after which it returns to its first queen. Timers stay real.</summary>
internal sealed class SkippingClock : TimeProvider
{
    private const int SkippedSeconds = 20 * 60;

    private long _skipped;

    public void Skip() => Interlocked.Add(ref _skipped, SkippedSeconds * TimestampFrequency);

    public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);
}
