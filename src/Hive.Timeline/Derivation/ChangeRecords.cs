using System.Collections.Immutable;
using System.Text;
using Hive.Objects;
using Hive.Store;

namespace Hive.Timeline;

/// <summary>A revision as the store reports it.</summary>
/// <param name="Author">Null if unknown.</param>
public sealed record AppliedRevision(long Revision, DateTimeOffset Time, Author? Author, ImmutableArray<StoreEvent> Events);

/// <summary>Decides which records a revision yields.</summary>
public static class ChangeRecords
{
    private static ReadOnlySpan<byte> Pods => "/registry/pods/"u8;

    /// <summary>True for the keys of all objects except Events and Leases.</summary>
    public static bool IsFollowed(ReadOnlySpan<byte> key) => key.StartsWith("/registry/"u8) && key.Length <= RecordCodec.LongestKey
        && !key.StartsWith("/registry/events/"u8) && !key.StartsWith("/registry/leases/"u8);

    /// <summary>True if a write of this key can yield a record.</summary>
    public static bool IsWanted(ReadOnlySpan<byte> key) => IsFollowed(key) || SettingChanges.IsKey(key);

    /// <param name="keys">They decrypt Secrets, to tell a change from an encryption with another key.</param>
    public static IEnumerable<TimelineRecord> Of(AppliedRevision applied, EncryptionKeys keys)
    {
        for (int at = 0; at < applied.Events.Length; at++)
        {
            StoreEvent change = applied.Events[at];
            if (OfSettings(applied, at) is { } ofSettings) yield return ofSettings;
            if (!IsFollowed(change.Kv.Key.Span)) continue;
            KeyValue? before = change.Previous, after = change.Kind == StoreEventKind.Put ? change.Kv : null;
            RecordType? type = TypeOf(before, after, applied.Author, keys);
            Incident[] incidents = before is null || after is null ? []
                : after.Key.Span.StartsWith(Pods) ? Crashes.Between(before.Value, after.Value)
                : after.Key.Span.StartsWith("/registry/minions/"u8) ? NodeAbsences.Between(before.Value, after.Value)
                : [];
            if (type is null && incidents.Length == 0) continue;
            string key = Encoding.UTF8.GetString(change.Kv.Key.Span);
            if (!RegistryKeys.TryParse(key, out _)) continue;
            if (type is not null)
            {
                yield return Authored(applied, at, type.Value, key) with { Before = before, After = after };
            }
            foreach ((int number, Incident incident) in incidents.Take(Position.PerChange - 1).Index())
            {
                var head = new RecordHead(Position.OfChange(applied.Revision, at, number + 1), applied.Time, incident.Type, key);
                yield return new TimelineRecord(head) { Summary = incident.Summary, Lines = incident.Lines, Run = incident.Run };
            }
        }
    }

    private static TimelineRecord Authored(AppliedRevision applied, int at, RecordType type, string key) =>
        new(new RecordHead(Position.OfChange(applied.Revision, at, 0), applied.Time, type, key))
        {
            User = applied.Author is { IsHive: true } ? TimelineRecord.HiveUser : applied.Author?.User ?? "",
            Program = applied.Author?.Program ?? "",
            ChangeId = applied.Author?.ChangeId ?? "",
        };

    /// <summary>A change of settings is one of the queens' own records, and has no versions.</summary>
    private static TimelineRecord? OfSettings(AppliedRevision applied, int at)
    {
        StoreEvent change = applied.Events[at];
        bool isFounding = change.Previous is null && applied.Author is not { IsHive: false };
        if (isFounding || !SettingChanges.IsKey(change.Kv.Key.Span)) return null;
        string summary = SettingChanges.Between(change.Previous, change.Kind == StoreEventKind.Put ? change.Kv : null);
        return summary.Length == 0 ? null : Authored(applied, at, RecordType.Changed, "") with { Summary = summary };
    }

    /// <summary>Null if the change is left out.</summary>
    private static RecordType? TypeOf(KeyValue? before, KeyValue? after, Author? author, EncryptionKeys keys)
    {
        bool isByUser = author is { IsHive: false }, isByHive = author is { IsHive: true };
        if (isByUser && before is null) return RecordType.Created;
        KeyValue either = (after ?? before)!;
        if (!isByUser && before is not null && after is not null && IsRoutine(after)) return null;
        StoredOutline outline = Outline(either, keys);
        if (!isByUser && outline.IsDerived && !IsLastingClaim(either)) return null;
        bool isUnlisted = !isByUser && IsEndpoints(either);
        if (before is null) return isByHive || isUnlisted ? RecordType.Unlisted : RecordType.Created;
        if (after is null) return outline.IsEnding || isUnlisted ? RecordType.Unlisted : RecordType.Deleted;
        StoredOutline earlier = Outline(before, keys);
        if (outline.HasContentOf(earlier)) return null;
        if (outline.IsEnding && !earlier.IsEnding) return RecordType.Deleted;
        bool isByDrone = isByUser && author!.User.StartsWith("system:node:", StringComparison.Ordinal);
        return isByHive || isByDrone ? RecordType.Unlisted : RecordType.Changed;
    }

    /// <summary>True for the most frequent updates by drones and controllers. They are not even compared.</summary>
    private static bool IsRoutine(KeyValue after) =>
        IsEndpoints(after) || (after.Key.Span.StartsWith(Pods) && after.Value.Span.IndexOf("\"deletionTimestamp\""u8) < 0);

    /// <summary>Endpoints have no owner that tells whether Hive derives them.</summary>
    private static bool IsEndpoints(KeyValue pair) => pair.Key.Span.StartsWith("/registry/services/endpoints/"u8);

    /// <summary>A StatefulSet may own its claims, but cannot make their data again. The claim of one pod starts empty anyway.</summary>
    private static bool IsLastingClaim(KeyValue pair) =>
        pair.Key.Span.StartsWith("/registry/persistentvolumeclaims/"u8) && pair.Value.Span.IndexOf("\"kind\":\"Pod\""u8) < 0;

    private static StoredOutline Outline(KeyValue pair, EncryptionKeys keys) =>
        StoredOutline.Of(keys.Decrypt(pair.Key.Span, pair.Value, out _) ?? pair.Value);
}
