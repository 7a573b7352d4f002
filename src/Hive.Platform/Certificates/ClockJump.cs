namespace Hive.Platform.Certificates;

/// <summary>Notices that the wall clock was set after this object was created.</summary>
internal sealed class ClockJump(TimeProvider time)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(2);

    /// <summary>A smaller step is far within <see cref="CertificateLife.ClockSkew"/>.</summary>
    private static readonly TimeSpan Smallest = TimeSpan.FromMinutes(1);

    private readonly DateTimeOffset _wall = time.GetUtcNow();
    private readonly long _monotonic = time.GetTimestamp();

    private bool HasHappened => (time.GetUtcNow() - _wall - time.GetElapsedTime(_monotonic)).Duration() >= Smallest;

    /// <summary>Waits for a jump, but at most for <paramref name="longest"/>.</summary>
    public async Task WaitAsync(TimeSpan longest, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        for (TimeSpan left = longest; left > TimeSpan.Zero && !HasHappened; left = longest - time.GetElapsedTime(began))
        {
            TimeSpan look = Beat.UntilNext(LookEvery, time);
            await Task.Delay(look < left ? look : left, time, cancellation);
        }
    }
}
