namespace Hive.Api.Tests.Hosting;

/// <summary>A clock with a wrong date. Its timers are real, because a running server needs them.</summary>
internal sealed class ShiftedClock : TimeProvider
{
    public TimeSpan Shift { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
}
