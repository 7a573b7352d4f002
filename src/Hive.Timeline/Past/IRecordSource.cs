namespace Hive.Timeline;

/// <summary>The records of a queen, as <see cref="PastKeys"/> needs them.</summary>
public interface IRecordSource
{
    Coverage Coverage { get; }

    /// <inheritdoc cref="TimelineIndex.VersionsAround"/>
    (Slot? Last, Slot? Next) VersionsAround(string key, long revision);

    /// <inheritdoc cref="TimelineIndex.ThinningOf"/>
    Slot? ThinningOf(string key);

    /// <inheritdoc cref="TimelineIndex.KeysIn"/>
    IReadOnlyList<string> KeysIn(string start, string limit);

    /// <summary>Null if the record is damaged or has just been dropped.</summary>
    TimelineRecord? Read(Slot slot);
}
