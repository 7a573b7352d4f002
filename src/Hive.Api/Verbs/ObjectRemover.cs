using Hive.Admission;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Verbs;

/// <summary>The result of a delete.</summary>
/// <param name="Removed">True if the object was removed at once. False if its grace period or
/// finalizers must end first.</param>
public readonly record struct DeleteAnswer(HiveObject Value, bool Removed);

/// <summary>
/// Deletes objects. If something must happen first (a pod's grace period, finalizers, a namespace's
/// content, dependents), only the deletion time is set. A repeated delete may shorten the grace
/// period, but not extend it.
/// </summary>
public sealed class ObjectRemover(
    ObjectStorage storage, VersionedObjects objects, StoreClient store, ObjectWriter writer, ApiLimits limits, TimeProvider time)
{
    public ValueTask<Outcome<DeleteAnswer>> DeleteAsync(
        KindDefinition kind, string space, string name, DeleteOptions options, WriteIntent intent, CancellationToken cancellation) =>
        DeleteAsync(kind, space, name, options, intent, static item => item, cancellation);

    /// <param name="mark">Changes the object in the same write that sets its deletion time.</param>
    public async ValueTask<Outcome<DeleteAnswer>> DeleteAsync(
        KindDefinition kind, string space, string name, DeleteOptions options, WriteIntent intent, Func<HiveObject, HiveObject> mark,
        CancellationToken cancellation)
    {
        for (int attempt = 0; attempt < limits.AllocationRetries; attempt++)
        {
            Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
            if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            if (storage.FindToRemove(at, kind, space, name) is not { } current) return StatusErrors.NotFound(kind.Plural, kind.Group, name);
            if (Forbidden(kind, name) is { } forbidden) return forbidden;
            if (Precondition(kind, name, options.Preconditions, current.Value) is { } failed) return failed;
            if (!(await ShownAsync(kind, current, cancellation)).TryGet(out HiveObject? shown, out error)) return error;
            if (await writer.AdmitDeleteAsync(kind, at, shown, intent, cancellation) is { } refused) return refused;
            DeleteOptions completed = Deletion.WithDefaultPolicy(current.Value, options);
            if (attempt == 0 && completed != options) intent.Warn(OrphanWarning(kind));
            HiveObject dying = Deletion.Request(mark(current.Value), completed, Time.From(time.GetUtcNow()));
            bool dryRun = options.DryRun.Count > 0;
            if (Deletion.IsDue(dying))
            {
                if (dryRun) return new DeleteAnswer(shown, true);
                Outcome<Revision?> removed = await writer.RemoveAsync(kind, dying, current, intent, cancellation);
                if (!removed.TryGet(out Revision? revision, out error)) return error;
                if (revision is { } gone) return new DeleteAnswer(ObjectWriter.WithRevision(AsShown(dying), gone), true);
                continue;
            }
            if (dryRun) return new DeleteAnswer(AsShown(dying), false);
            Outcome<Revision?> marked = await MarkAsync(kind, dying, current, intent, cancellation);
            if (!marked.TryGet(out Revision? written, out error)) return error;
            if (written is { } done) return new DeleteAnswer(ObjectWriter.WithRevision(AsShown(dying), done), false);

            // If a webhook converts the object, the change is made in the stored version, and the response has the version of the
            // request.
            HiveObject AsShown(HiveObject changed) =>
                ReferenceEquals(shown, current.Value) ? changed : shown with { Metadata = changed.Metadata };
        }
        return StatusErrors.Modified(kind.Plural, kind.Group, name);
    }

    private async ValueTask<Outcome<HiveObject>> ShownAsync(KindDefinition kind, Stored<HiveObject> current, CancellationToken cancellation)
    {
        if (!VersionedObjects.AreConverted(kind)) return current.Value;
        return (await objects.ReadAsync(kind, [current.Kv], cancellation)).TryGet(out IReadOnlyList<HiveObject>? read,
            out StatusError? error) ? new Outcome<HiveObject>(read[0]) : error;
    }

    private async ValueTask<Outcome<Revision?>> MarkAsync(
        KindDefinition kind, HiveObject dying, Stored<HiveObject> current, WriteIntent intent, CancellationToken cancellation)
    {
        byte[] encoded = storage.Encode(kind, dying);
        if (encoded.AsSpan().SequenceEqual(current.Kv.Value.Span)) return new Outcome<Revision?>(current.ModifiedAt);
        string key = ObjectStorage.KeyOf(kind, dying.Metadata.Namespace, dying.Metadata.Name);
        var put = new TxnOperation([ObjectStorage.Unchanged(key, current.ModifiedAt)],
            [new PutOperation(KeySpace.Bytes(key), encoded, current.Kv.Lease)], []);
        var bumps = dying is Node node ? ObjectStorage.Hidden([HiddenKeys.NodeEpoch(node.Metadata.Name)]) : [];
        var command = new MutateCommand(put, Bumps: bumps) { IsEssential = true, Author = intent.Author };
        Outcome<ApplyResult> outcome = await store.InTerm(intent.Term).MutateAsync(command, cancellation);
        if (!outcome.TryGet(out ApplyResult? applied, out StatusError? error)) return error;
        return new Outcome<Revision?>(applied.Result is TxnResult { Succeeded: true } done ? done.Responses[^1].Revision : null);
    }

    private static string OrphanWarning(KindDefinition kind) =>
        $"child pods are preserved by default when {kind.Plural} are deleted; set propagationPolicy=Background to remove them";

    private static StatusError? Forbidden(KindDefinition kind, string name) =>
        kind.Kind == "Namespace" && NamespaceLifecycle.IsProtected(name)
            ? StatusErrors.Forbidden(kind.Plural, kind.Group, name, "this namespace cannot be deleted")
            : null;

    private static StatusError? Precondition(KindDefinition kind, string name, Preconditions? wanted, HiveObject current)
    {
        // As in Kubernetes, these messages contain the kind, while others contain the resource.
        if (wanted?.Uid is { Length: > 0 } uid && uid != current.Metadata.Uid)
        {
            return StatusErrors.Conflict(kind.Kind, kind.Group, name,
                $"the UID in the precondition ({uid}) does not match the UID in record ({current.Metadata.Uid}). The object might have been deleted and then recreated");
        }
        if (wanted?.ResourceVersion is { Length: > 0 } version && version != current.Metadata.ResourceVersion)
        {
            return StatusErrors.Conflict(kind.Kind, kind.Group, name,
                $"the ResourceVersion in the precondition ({version}) does not match the ResourceVersion in record ({current.Metadata.ResourceVersion}). The object might have been modified");
        }
        return null;
    }
}
