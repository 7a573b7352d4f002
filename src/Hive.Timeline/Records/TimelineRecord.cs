using Hive.Store;

namespace Hive.Timeline;

/// <summary>What a record tells. The numbers are stored, so never reuse one.</summary>
public enum RecordType : byte
{
    Created = 1,
    Changed = 2,
    Deleted = 3,

    /// <summary>A version that Hive made, or the end of a deletion. It is no entry, but reading the past needs it.</summary>
    Unlisted = 4,
    Crashed = 5,
    NodeLost = 6,
    NodeBack = 7,
    Elected = 8,
    NoMajority = 9,

    /// <summary>Stands for all records of its key up to its position, which were dropped to make room.</summary>
    Thinned = 10,
}

/// <summary>The part of a record that the index keeps in memory.</summary>
/// <param name="Key">The object's key in the store. Empty for the queens' own records. A
/// <see cref="RecordType.Thinned"/> record may name the prefix of a kind in a namespace.</param>
public readonly record struct RecordHead(Position Position, DateTimeOffset Time, RecordType Type, string Key);

/// <summary>What the timeline keeps on disk about one thing that happened.</summary>
public sealed record TimelineRecord(RecordHead Head)
{
    /// <summary>The user of what Hive's controllers did.</summary>
    public const string HiveUser = "system:hive";

    /// <summary>Empty if unknown.</summary>
    public string User { get; init; } = "";

    public string Program { get; init; } = "";

    /// <inheritdoc cref="Author.ChangeId"/>
    public string ChangeId { get; init; } = "";

    public string Summary { get; init; } = "";

    public IReadOnlyList<string> Lines { get; init; } = [];

    /// <summary>The run that crashed, so that its log can be found. Not stored.</summary>
    public ContainerRun? Run { get; init; }

    /// <summary>The replaced version as the store had it, so a Secret is encrypted. Null if there was none.</summary>
    public KeyValue? Before { get; init; }

    /// <summary>The new version. Null if the object was removed.</summary>
    public KeyValue? After { get; init; }
}
