namespace Hive.Client.Connections;

/// <summary>
/// Delays the watches of a client for a random time after its queen has failed. Otherwise thousands
/// of drones would open them again at once, and elections and sessions would wait behind them.
/// </summary>
internal sealed class StreamSpread(TimeProvider clock)
{
    private const long Never = long.MinValue;

    private long _window;
    private long _failed = Never;

    /// <summary>The time after a failure within which the watches are opened.</summary>
    public TimeSpan Window
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _window));
        set => Volatile.Write(ref _window, value.Ticks);
    }

    public void NoteFailure() => Volatile.Write(ref _failed, clock.GetTimestamp());

    /// <summary>How long one watch still has to wait. Null if no queen has failed within the window.</summary>
    public TimeSpan? Draw()
    {
        long failed = Volatile.Read(ref _failed);
        TimeSpan left = failed == Never ? TimeSpan.Zero : Window - clock.GetElapsedTime(failed);
        return left > TimeSpan.Zero ? left * Random.Shared.NextDouble() : null;
    }
}
