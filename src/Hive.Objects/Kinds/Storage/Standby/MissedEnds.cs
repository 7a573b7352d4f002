using Hive.Objects.Contracts;

namespace Hive.Objects;

/// <summary>
/// The nodes that were away when a volume left the class <c>standby</c>, each with the record that
/// ended the class. A node removes its copy only when it receives that record. So an annotation
/// keeps the record until the node returns.
/// </summary>
public static class MissedEnds
{
    public const string Annotation = "hive.io/standby-missed-ends";

    /// <summary>Returns the ended records by node. A damaged annotation counts as empty, and the copies then stay.</summary>
    public static Dictionary<string, StandbyRecord> Of(PersistentVolume volume)
    {
        if (volume.Metadata.Annotations.Get(Annotation) is not { } json) return [];
        Dictionary<string, StandbyRecord> records = StandbyJson.Read<Dictionary<string, StandbyRecord>>(json) ?? [];
        return records.Where(pair => pair.Value is { IsEnded: true } record && record.Primary != pair.Key).ToDictionary();
    }

    public static PersistentVolume With(PersistentVolume volume, Dictionary<string, StandbyRecord> records)
    {
        StringMap notes = volume.Metadata.Annotations;
        notes = records.Count == 0 ? notes.Without(Annotation) : notes.With(Annotation, StandbyJson.Write(records));
        return volume with { Metadata = volume.Metadata with { Annotations = notes } };
    }
}
