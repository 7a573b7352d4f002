using System.Text.Json.Nodes;
using Hive.Api.Authorization;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Primitives;
using Hive.Queen;
using Hive.Store;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>
/// <c>GET /hive/v1/undo?path=OBJECT&amp;revision=N</c>: the request that gives an object its state of
/// that revision, and the fields that this changes. The caller sends that request, so it passes the
/// same checks as any other write.
/// </summary>
internal sealed class UndoEndpoint(
    IQueen queen, ObjectStorage storage, StoreClient store, ServedResources served, Authorizer authorizer, TimelineKeeper? timeline,
    ApiLimits limits, StorageCodec codec) : IEndpoint
{
    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != "/hive/v1/undo") return false;
        Outcome<JsonObject> outcome = request.IsMethod("GET") ? await PrepareAsync(request) : StatusErrors.MethodNotAllowed;
        if (outcome.TryGet(out JsonObject? answer, out StatusError? error)) await request.AnswerLineAsync(200, answer);
        else await request.RefuseAsync(error);
        return true;
    }

    private async ValueTask<Outcome<JsonObject>> PrepareAsync(ApiRequest request)
    {
        if (!request.Query.Number("revision").TryGet(out long? revision, out StatusError? error)) return error;
        if (revision is not > 0) return RouteSubject.MalformedUndo;
        if ((await store.FreshAsync(request.Cancellation)).Error is { } unread) return unread;
        if (timeline is not null && revision < storage.Local.OldestKept.Value)
        {
            await timeline.SettleAsync(timeline.Limits.SettleTimeout, request.Cancellation);
        }
        return await request.Account.WorkAsync(budget => Prepare(request, request.Subject!, revision.Value, budget));
    }

    private Outcome<JsonObject> Prepare(ApiRequest request, RouteSubject subject, long revision, WorkBudget budget)
    {
        StoreSnapshot now = storage.Local;
        if (request.Permit!.Revocation() is { } revoked) return revoked;
        if (revision < request.Permit.OldestRevision()) return StatusErrors.Expired(ApiRequest.BeforeNamespace);
        if (subject.KindIn(served.Current) is not { } kind) return StatusErrors.NoSuchResource;
        var name = new ObjectName(kind.Group, kind.Version, kind.Plural, kind.Kind, subject.Namespace, subject.Name);
        if (!PastState.Open(now, timeline, new(revision, null)).TryGet(out PastState? past, out StatusError? error)) return error;
        // The cache of decoded objects must not get a version from the timeline, whose status may be a newer one.
        var old = new ObjectStorage(queen, limits, codec);
        HiveObject? then = old.Find(past.Store.Snapshot(), kind, name.Namespace, name.Name)?.Value;
        if (then is null || past.Keys?.Unknown.Count > 0)
        {
            return StatusErrors.Expired($"no version of {name} at revision {revision} is kept; "
                + $"{ShellCommand.Cite($"hive history {Undo.WordsOf(name)}")} lists the kept ones");
        }
        HiveObject? present = storage.Find(now, kind, name.Namespace, name.Name)?.Value;
        if (present?.Metadata.DeletionTimestamp is not null) return Refusal($"{name} is still being deleted; try again later");
        if (HasTooManyValues(then) || HasTooManyValues(present))
        {
            return Refusal($"{name} has too many values to compare here; run `{new Undo(name, revision, present is null).Command}`");
        }
        (JsonObject former, JsonObject? current) = (Json(kind, then), present is null ? null : Json(kind, present));
        bool IsGone(PersistentVolumeClaim claim) => StatefulClaims.Uses(former, claim.Name, orIdle: present is null)
            && storage.Find<PersistentVolumeClaim>(now, name.Namespace, claim.Name) is not { Value.Metadata.DeletionTimestamp: null };
        bool Owned<T>() where T : HiveObject =>
            authorizer.Decide(request.User, new("list", "", KindOf<T>.Definition.Plural, "", name.Namespace, "")).Allowed
            && old.Scan<T>(past.Store.Snapshot(), name.Namespace)
                .Any(value => value.Metadata.OwnerReferences.Any(owner => owner.Uid == then.Metadata.Uid));
        string? rest = (present, then) switch
        {
            (null, Namespace or CustomResourceDefinition) => "its objects",
            (null, PersistentVolumeClaim) => "its volume",
            (null, CustomObject) when Owned<Secret>() || Owned<PersistentVolumeClaim>() => "the Secrets and claims that it owned",
            (null, Secret { Type: "kubernetes.io/service-account-token" }) => "a new token",
            (_, StatefulSet) when old.Scan<PersistentVolumeClaim>(past.Store.Snapshot(), name.Namespace).Any(IsGone) => "its claims",
            _ => null,
        };
        if (rest is not null)
        {
            return Refusal($"{name} must come back with {rest}; run `{new Undo(name, revision, present is null).Command}`");
        }
        bool HasPod(string pod) => storage.Find<Pod>(now, name.Namespace, pod) is not null;
        string[] dropped = then is not StatefulSet ? [] : [.. storage.Scan<PersistentVolumeClaim>(now, name.Namespace)
            .Select(claim => claim.Name).Where(claim => StatefulClaims.Drops(current, former, claim, HasPod))];
        if (dropped.Length > 0) return Refusal($"{name} cannot go back: {StatefulClaims.Refusal(dropped)}");
        return Describe(name, former, current, budget);
    }

    private static JsonObject Describe(ObjectName name, JsonObject then, JsonObject? now, WorkBudget budget)
    {
        var answer = new JsonObject
        {
            ["changes"] = new JsonArray(now is null ? [] : [.. FieldChanges.OfObject(now, then, budget).Select(one => one.ToJson())]),
        };
        if (now is not null && JsonNode.DeepEquals(ObjectContent.Of(then), ObjectContent.Of(now))) return answer;
        answer["request"] = RestoreRequest.Of(name.Path, then, now).ToJson();
        answer["notes"] = new JsonArray([.. new[]
        {
            HelmRelease.Installing(then) is { } release ? HelmRelease.Reminder(release) : null,
            HelmRelease.Recorded(then) is { } recorded ? HelmRelease.RecordWarning(recorded) : null,
            now is null && Finalizers.DescribeWork(then) is { } work ? $"{name}: {work}." : null,
            now is not null && !JsonNode.DeepEquals(now["metadata"]?["uid"], then["metadata"]?["uid"])
                ? "The object was deleted and created again since then. This overwrites the newer one."
                : null,
            now is null && ObjectContent.IsDone(then) ? "It was complete, and will run again." : null,
        }.OfType<string>().Select(note => JsonValue.Create(note))]);
        return answer;
    }

    private static bool HasTooManyValues(HiveObject? value) =>
        value is not null && ComparisonBudget.HasTooManyTokens(HiveJson.Write(value));

    private static JsonObject Json(KindDefinition kind, HiveObject value)
    {
        JsonObject json = HiveJson.ToNode(value);
        (json["apiVersion"], json["kind"]) = (kind.ApiVersion, kind.Kind);
        return json;
    }

    private static StatusError Refusal(string message) => new(409, "Conflict", message);
}
