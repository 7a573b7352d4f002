namespace Hive.Platform;

/// <summary>
/// Decides when an idle process collects its garbage. Growth alone is not enough: caches, pooled
/// buffers and the history let go of a burst's memory only minutes later, without any allocation.
/// </summary>
public sealed class IdleCollections
{
    /// <summary>The heap must have grown by this much, and by a quarter, since it was last collected here.</summary>
    private const long LeastGrowth = 8 << 20;

    /// <summary>Caches and the runtime's pools drop what was not used for a minute.</summary>
    private static readonly TimeSpan FirstRepeat = TimeSpan.FromSeconds(70), LongestRepeat = TimeSpan.FromMinutes(20);

    private long _collected;
    private TimeSpan _repeatAt, _pause = FirstRepeat;

    /// <param name="heap">The bytes in use, with garbage.</param>
    public bool IsDue(long heap, TimeSpan now)
    {
        _collected = Math.Min(_collected, heap);
        if (heap < _collected + Math.Max(LeastGrowth, _collected / 4)) return heap >= LeastGrowth && now >= _repeatAt;
        _pause = FirstRepeat;
        return true;
    }

    /// <summary>Each repetition waits twice as long as the one before.</summary>
    public void NoteCollection(long heap, TimeSpan now)
    {
        (_collected, _repeatAt) = (heap, now + _pause);
        _pause = _pause * 2 < LongestRepeat ? _pause * 2 : LongestRepeat;
    }
}
