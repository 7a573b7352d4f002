using System.Text.Json.Nodes;
using Hive.Api.History;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Primitives;
using Hive.Store;
using Hive.Store.Reads;
using Hive.Timeline;

namespace Hive.Api.Branches;

/// <summary>
/// <c>GET /history/api/v1/namespaces/NAMESPACE/KIND/NAME</c>: all kept versions of one object,
/// newest first, with their authors. The content of a version is at <c>/history/REVISION/...</c>.
/// </summary>
internal sealed class VersionEndpoint(
    ServedResources served, ObjectStorage storage, StoreClient store, TimelineKeeper? timeline) : IEndpoint
{
    /// <summary>
    /// Maximum number of versions in one answer. <c>before=REVISION</c> requests older ones.
    /// </summary>
    private const int VersionsAtOnce = 500;

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (!(await ReadAsync(request)).TryGet(out JsonObject? answer, out StatusError? error)) await request.RefuseAsync(error);
        else await request.AnswerLineAsync(200, answer);
        return true;
    }

    private async ValueTask<Outcome<JsonObject>> ReadAsync(ApiRequest request)
    {
        if (!request.IsMethod("GET")) return StatusErrors.MethodNotAllowed;
        if (request.Target is not { Name.Length: > 0, Subresource: "", Watch: false } target)
        {
            return StatusErrors.BadRequest("the versions of a list are not available: name one object, or add a time after /history/");
        }
        if (!request.Query.Number("before").TryGet(out long? before, out StatusError? error)) return error;
        if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? now, out error)) return error;
        if (!served.Current.TryFind(target.Group, target.Version, target.Resource, out KindDefinition? kind) || !kind.Stored
            || kind.Namespaced != target.Namespace.Length > 0)
        {
            return StatusErrors.NoSuchResource;
        }
        long oldest = request.Permit?.OldestRevision() ?? 0;
        if (timeline is not null) await timeline.SettleAsync(timeline.Limits.SettleTimeout, request.Cancellation);
        // Each step is described at once, so that at most two versions are in memory.
        JsonArray versions = [];
        var budget = new WorkBudget { Cancellation = request.Cancellation };
        Step? newer = null;
        string key = ObjectStorage.KeyOf(kind, target.Namespace, target.Name);
        foreach (Step? step in StepsOf(now, key, before > 0 ? before.Value : long.MaxValue).TakeWhile(step => step.Revision >= oldest)
            .Append(null))
        {
            if (newer is not null) versions.Add(Describe(kind, newer, step));
            newer = step;
            budget.Charge(0, step?.Value?.Value.Length ?? 0);
            if (versions.Count == VersionsAtOnce || budget.IsSpent) break;
        }
        var reach = HistoryReach.Of(now, timeline);
        return new JsonObject
        {
            ["oldestRevision"] = reach.Revision,
            ["oldestTime"] = HistoryReach.Text(reach.Time),
            ["more"] = newer is not null,
            ["versions"] = versions,
        };
    }

    /// <summary>The store's versions, and then the older ones of the timeline.</summary>
    private IEnumerable<Step> StepsOf(StoreSnapshot now, string key, long before)
    {
        Slot[] slots = timeline?.Store.Look(index => index.Of(key).Where(slot => slot.IsVersion && slot.Revision < before).ToArray()) ?? [];
        int left = slots.Length;
        foreach (KeyVersion version in now.Versions(KeySpace.Bytes(key)).Where(version => version.Kv.ModRevision.Value < before))
        {
            long revision = version.Kv.ModRevision.Value;
            // After a restore, the timeline has versions that are newer than the store's oldest.
            for (; left > 0 && slots[left - 1].Revision > revision; left--)
            {
                if (timeline!.Store.Read(slots[left - 1]) is { } abandoned) yield return Step.Of(abandoned);
            }
            TimelineRecord? record = left > 0 && slots[left - 1].Revision == revision ? timeline!.Store.Read(slots[--left]) : null;
            DateTimeOffset? time = version.Made is { } made ? made.Wall.ToDateTime() : record?.Head.Time;
            yield return new Step(revision, time, version.Kind == StoreEventKind.Put ? version.Kv : null, record?.User ?? "");
            if (left == 0 && revision <= now.OldestKept.Value && record?.Before is { } first) yield return Step.Of(first);
        }
        while (left > 0)
        {
            if (timeline!.Store.Read(slots[--left]) is not { } record) continue;
            yield return Step.Of(record);
            if (left == 0 && record.Before is { } first) yield return Step.Of(first);
        }
    }

    /// <param name="before">The version that this one replaced. Null if it is not kept.</param>
    private JsonNode Describe(KindDefinition kind, Step step, Step? before)
    {
        var version = new JsonObject
        {
            ["revision"] = step.Revision,
            ["time"] = HistoryReach.Text(step.Time),
            ["deleted"] = step.Value is null,
        };
        if (step.User.Length > 0) version["user"] = step.User;
        if (step.Value is null) return version;
        ObjectMeta metadata = storage.Decode(kind, step.Value).Metadata;
        version["manager"] = AuthorOf(metadata, before?.Value is { } older ? storage.Decode(kind, older).Metadata : null);
        version["ending"] = metadata.DeletionTimestamp is not null;
        return version;
    }

    /// <summary>
    /// The client that made a version. A version in which no owner changed is that of a drone or a
    /// controller. A client that only took fields away is unknown, because it owns none of them.
    /// </summary>
    private static string AuthorOf(ObjectMeta metadata, ObjectMeta? before)
    {
        IReadOnlyList<ManagedFieldsEntry> old = before?.ManagedFields ?? [];
        ManagedFieldsEntry[] changed = [.. metadata.ManagedFields.Where(entry => !old.Contains(entry))];
        // Times are whole seconds. A new owner comes last.
        ManagedFieldsEntry? author = changed.Where(entry => !old.Any(earlier => IsReduced(earlier, entry)))
            .Reverse().MaxBy(entry => (!ControllerManagers.Includes(entry.Manager), entry.Time));
        if (author is not null && ControllerManagers.Includes(author.Manager)) return "hive";
        return author?.Manager ?? (changed.Length > 0 || old.Count > metadata.ManagedFields.Count ? "unknown" : "hive");
    }

    /// <summary>True if the owner only lost fields. Its time is that of its own last change.</summary>
    private static bool IsReduced(ManagedFieldsEntry before, ManagedFieldsEntry after) =>
        before.Manager == after.Manager && before.Operation == after.Operation && before.Subresource == after.Subresource
        && before.Time == after.Time && before.FieldsV1?.Utf8.Length > after.FieldsV1?.Utf8.Length;

    /// <param name="Value">Null for a deletion.</param>
    /// <param name="User">Empty if the timeline does not know.</param>
    private sealed record Step(long Revision, DateTimeOffset? Time, KeyValue? Value, string User)
    {
        public static Step Of(TimelineRecord record) => new(record.Head.Position.Revision, record.Head.Time, record.After, record.User);

        /// <summary>A version that is only known as the one that a record has replaced.</summary>
        public static Step Of(KeyValue replaced) => new(replaced.ModRevision.Value, null, replaced, "");
    }
}
