namespace Hive.Timeline;

/// <summary>Something that a change of an object's status reveals.</summary>
internal sealed record Incident(RecordType Type, string Summary)
{
    public IReadOnlyList<string> Lines { get; init; } = [];

    public ContainerRun? Run { get; init; }
}
