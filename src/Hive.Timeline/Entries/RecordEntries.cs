using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Store;

namespace Hive.Timeline;

/// <summary>Makes the entry that a record stands for. The changed fields are found here, so that writes do not pay for it.</summary>
public static class RecordEntries
{
    /// <summary>Metadata that an undo does not restore, but whose change is worth an entry.</summary>
    private static readonly string[] FurtherMetadata = ["finalizers", "ownerReferences"];

    /// <summary>Null if the record has nothing to show.</summary>
    public static TimelineEntry? Of(TimelineRecord record, ObjectFamily family, string name, EncryptionKeys keys)
    {
        if (TypeOf(record.Head.Type) is not { } type) return null;
        KindCatalog.BuiltIn.TryFindStored(family.QualifiedResource, out KindDefinition? kind);
        JsonObject? before = type == EntryType.Changed || kind is null ? Parse(record.Before, kind, keys) : null;
        JsonObject? after = type == EntryType.Changed || kind is null ? Parse(record.After, kind, keys) : null;
        ObjectName? subject = record.Head.Key.Length == 0 ? null : NameOf(family, name, kind, after ?? before);
        var entry = new TimelineEntry(record.Head.Position.Revision, record.Head.Time, type, subject)
        {
            User = record.User,
            Program = record.Program,
            Summary = record.Summary,
            Lines = record.Lines,
        };
        if (type == EntryType.Gap && name.Length == 0) return entry with { Subject = null };
        if (type != EntryType.Changed) return entry;
        if (before is null || after is null)
        {
            return entry with { Summary = "the changed fields are unknown, because a version cannot be read" };
        }
        FieldChange[] changes = [.. FieldChanges.OfObject(before, after), .. FurtherMetadata
            .Select(field => new FieldChange($".metadata.{field}", before["metadata"]?[field], after["metadata"]?[field]))
            .Where(change => !JsonNode.DeepEquals(change.Before, change.After))];
        return changes.Length == 0 ? null : entry with { Changes = [.. changes.OrderBy(change => change.Omitted)] };
    }

    private static EntryType? TypeOf(RecordType type) => type switch
    {
        RecordType.Created => EntryType.Created,
        RecordType.Changed => EntryType.Changed,
        RecordType.Deleted => EntryType.Deleted,
        RecordType.Crashed => EntryType.Crashed,
        RecordType.NodeLost => EntryType.NodeLost,
        RecordType.NodeBack => EntryType.NodeBack,
        RecordType.Elected => EntryType.Elected,
        RecordType.NoMajority => EntryType.NoMajority,
        RecordType.Thinned => EntryType.Gap,
        _ => null,
    };

    /// <summary>A custom resource names its own version and kind, because its definition may be gone.</summary>
    private static ObjectName NameOf(ObjectFamily family, string name, KindDefinition? kind, JsonObject? value) => new(
        family.Group, kind?.Version ?? $"{value?["apiVersion"]}".Split('/')[^1], family.Resource,
        kind?.Kind ?? value?["kind"]?.ToString() ?? family.Resource, family.Namespace, name);

    /// <summary>Null if the version cannot be decrypted or is no object.</summary>
    private static JsonObject? Parse(KeyValue? version, KindDefinition? kind, EncryptionKeys keys)
    {
        if (version is null || keys.Decrypt(version.Key.Span, version.Value, out _) is not { } plain) return null;
        if (kind is not null)
        {
            // The kind decides whether values are hidden, so it is not taken from the value.
            return kind.ReadStored(plain) is { Ok: true } read
                ? HiveJson.ToNode(read.Value with { ApiVersion = kind.ApiVersion, Kind = kind.Kind })
                : null;
        }
        try
        {
            var value = JsonNode.Parse(plain.Span, null, new JsonDocumentOptions { AllowDuplicateProperties = false }) as JsonObject;
            return value?["metadata"] is JsonObject && value["kind"]?.GetValueKind() == JsonValueKind.String ? value : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
