namespace Hive.Timeline;

/// <summary>Where a record lies on disk.</summary>
public readonly record struct Place(int Segment, int Offset, int Length);

/// <summary>A record in the index.</summary>
public sealed class Slot
{
    /// <summary>A record counts as at least this many bytes. So the size of the timeline also bounds the memory of its index.</summary>
    public const int LeastWeight = 4096;

    private readonly long _ticks;

    internal Slot(RecordHead head, ObjectFamily family, string name, Place place) =>
        (Position, _ticks, Type, Family, Name, Place) = (head.Position, head.Time.UtcTicks, head.Type, family, name, place);

    public Position Position { get; }

    public long Revision => Position.Revision;

    public DateTimeOffset Time => new(_ticks, TimeSpan.Zero);

    public RecordType Type { get; }

    public ObjectFamily Family { get; }

    public string Name { get; }

    public string Key => Family.Prefix + Name;

    public Place Place { get; }

    public long Weight => Math.Max(Place.Length, LeastWeight);

    /// <summary>True if the record has the versions before and after a write.</summary>
    public bool IsVersion => Type is RecordType.Created or RecordType.Changed or RecordType.Deleted or RecordType.Unlisted;

    /// <summary>True for a creation, change or deletion of an object that is an entry.</summary>
    public bool IsWrite => Type is RecordType.Created or RecordType.Changed or RecordType.Deleted && Name.Length > 0;

    /// <summary>It is filled when the record is first read, so that the search for a change reads each record once.</summary>
    public Writer Writer { get; set; }

    internal bool IsDropped { get; set; }

    /// <summary>The history of a namespace includes the Namespace object.</summary>
    public bool Matches(TimelineQuery query)
    {
        if (Family is { Group: "images.hive.io", Resource: "pushedimages" } && query.Images?.Contains(Name) == true) return true;
        bool isOwnNamespace = Family.IsOfNamespaces && query.Resource is null && Name == query.Namespace;
        bool isForAllNames = Name.Length == 0 && Family.Prefix.Length > 0;
        return (query.Namespace is null || query.Namespace == Family.Namespace || isOwnNamespace)
            && (query.Group is null || query.Group == Family.Group)
            && (query.Resource is null || query.Resource == Family.Resource)
            && (query.Name is null || query.Name == Name || isForAllNames);
    }
}
