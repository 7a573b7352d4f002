using System.Text.Json;
using Hive.Admission;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Webhooks;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>
/// Maintains <c>metadata.managedFields</c>: the client that changes a field owns it. Drones own no
/// fields, because they write every few seconds and users do not apply those fields.
/// </summary>
public sealed class FieldOwners(VersionedObjects objects, TimeProvider time)
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = ObjectLimits.MetadataDepth };

    /// <summary>
    /// Sets the owners of all fields that the client changes, with their defaults. It runs before admission,
    /// so what rules and webhooks add has no owner. Returns an error if the client sent owners that cannot be read.
    /// </summary>
    public StatusError? Claim(AdmissionCall call, WriteIntent intent)
    {
        if (intent.Applies || intent.User.NodeName.Length > 0) return null;
        IReadOnlyList<ManagedFieldsEntry> given = call.New.Metadata.ManagedFields, owners = [];
        if (intent.KeepsOwners && call.Subresource.Length == 0) return given.All(IsReadable) ? null : Unreadable(call);
        HiveObject? before = call.Old;
        // A client may change the owners, for example when it switches to server-side apply. One empty entry removes them all.
        bool setsOwners = before is not null && call.Subresource.Length == 0 && given.Count > 0;
        bool resets = setsOwners && given is [var only] && only == new ManagedFieldsEntry();
        if (setsOwners && !resets && !given.SequenceEqual(before!.Metadata.ManagedFields))
        {
            if (!given.All(IsReadable)) return Unreadable(call);
            before = before with { Metadata = before.Metadata with { ManagedFields = given } };
        }
        if (!resets)
        {
            HiveObject sent = call.New with { Metadata = call.New.Metadata with { ManagedFields = before?.Metadata.ManagedFields ?? [] } };
            owners = ManagedFields.AfterUpdate(call.Kind, before, call.Kind.WithDefaults(sent), intent.FieldManager, call.Subresource,
                Time.From(time.GetUtcNow()));
        }
        call.New = call.New with { Metadata = call.New.Metadata with { ManagedFields = owners } };
        return null;
    }

    /// <summary>Keeps the old times of the owners if an admitted update changes nothing else.</summary>
    public static void Settle(AdmissionCall call) => call.New = call.New with
    {
        Metadata = call.New.Metadata with { ManagedFields = ManagedFields.Settled(call.Kind, call.Old!, call.New) },
    };

    /// <summary>
    /// For a custom resource with a conversion webhook: takes changed fields from owners who set them in
    /// another version. An apply that is not forced gets a conflict instead.
    /// </summary>
    public async ValueTask<Outcome<HiveObject>> ReleaseAsync(
        KindDefinition kind, HiveObject before, HiveObject after, WriteIntent intent, CancellationToken cancellation)
    {
        if (kind is not CustomKind custom || !after.Metadata.ManagedFields.Any(entry => ManagedFields.IsForeign(entry, kind))) return after;
        var owners = new List<ManagedFieldsEntry>();
        var conflicts = new List<ApplyConflict>();
        foreach (IGrouping<string, ManagedFieldsEntry> entries in after.Metadata.ManagedFields.GroupBy(entry => entry.ApiVersion))
        {
            // Nothing is known about the fields of a version that the definition no longer has.
            if (!ManagedFields.IsForeign(entries.First(), kind) || custom.FindVersion(entries.Key) is not { } version)
            {
                owners.AddRange(entries);
                continue;
            }
            if (!(await objects.ConvertAsync(kind, before, version, cancellation)).TryGet(out HiveObject? old, out StatusError? error)
                || !(await objects.ConvertAsync(kind, after, version, cancellation)).TryGet(out HiveObject? current, out error))
            {
                if (intent is { Applies: true, Forces: false }) return error;
                // The stored version must stay usable without the webhook, for example to remove a finalizer. So the owners stay.
                owners.AddRange(entries);
                continue;
            }
            foreach (ManagedFieldsEntry entry in entries)
            {
                (ManagedFieldsEntry? left, IReadOnlyList<ApplyConflict> lost) = ManagedFields.AfterChange(version, entry, old, current);
                if (left is not null) owners.Add(left);
                conflicts.AddRange(lost);
            }
        }
        if (conflicts.Count > 0 && intent is { Applies: true, Forces: false })
        {
            return StatusError.From(new ApplyOutcome(conflicts).ConflictStatus())!;
        }
        return conflicts.Count == 0 ? after : after with { Metadata = after.Metadata with { ManagedFields = owners } };
    }

    private static StatusError Unreadable(AdmissionCall call) => StatusErrors.Invalid(call.Kind.Kind, call.Kind.Group,
        call.New.Metadata.Name, CauseType.FieldValueInvalid, "metadata.managedFields", "Invalid value: the field sets cannot be read");

    private static bool IsReadable(ManagedFieldsEntry entry)
    {
        if (entry.FieldsV1 is not { IsEmpty: false } fields) return true;
        if (JsonTexts.Problem(fields.Utf8.Span) is not null) return false;
        try
        {
            using JsonDocument document = JsonDocument.Parse(fields.Utf8, Strict);
            return IsFieldSet(document.RootElement);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>True if everything is nested objects whose names are valid path elements.</summary>
    private static bool IsFieldSet(JsonElement element)
    {
        if (element.ValueKind != JsonValueKind.Object) return false;
        foreach (JsonProperty property in element.EnumerateObject())
        {
            bool known = property.Name == "." || property.Name.StartsWith("f:", StringComparison.Ordinal)
                || property.Name.StartsWith("v:", StringComparison.Ordinal)
                || (property.Name.StartsWith("k:", StringComparison.Ordinal) && IsKey(property.Name[2..]));
            if (!known || !IsFieldSet(property.Value)) return false;
        }
        return true;
    }

    private static bool IsKey(string text)
    {
        using JsonDocument key = JsonDocument.Parse(text, Strict);
        return key.RootElement.ValueKind == JsonValueKind.Object;
    }
}
