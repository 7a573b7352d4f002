using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Subresources;

/// <summary>
/// The <c>scale</c> sub-resource: GET, PUT and PATCH of a Scale object that represents the replicas
/// of another object.
/// </summary>
public sealed class ScaleSubresource(
    VersionedObjects objects, StoreClient store, ObjectWriter writer, ContentNegotiation negotiation, PatchApplication patches,
    ApplyVerb apply)
{
    private static readonly TypeSchema Schema = TypeSchema.Of(typeof(Scale));

    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        return call.Request.Http.Request.Method.ToUpperInvariant() switch
        {
            "GET" => await GetAsync(call, media),
            "PUT" => await PutAsync(call, media),
            "PATCH" => await PatchAsync(call, media),
            _ => StatusErrors.MethodNotAllowed,
        };
    }

    private async ValueTask<StatusError?> GetAsync(ResourceCall call, MediaChoice media)
    {
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(call.Cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        if (!(await objects.FindAsync(at, call.Kind, call.Namespace, call.Name, call.Cancellation)).TryGet(
            out Stored<HiveObject>? stored, out error))
        {
            return error;
        }
        if (stored is not { } found) return call.NotFound();
        await negotiation.AnswerScaleAsync(call.Request, media, call.Kind.ScaleOf(found.Value));
        return null;
    }

    private async ValueTask<StatusError?> PutAsync(ResourceCall call, MediaChoice media)
    {
        if (!WriteOptions.Read(call.Request, "UpdateOptions").TryGet(out WriteOptions? options, out StatusError? error)) return error;
        Outcome<Scale> body = await BodyDecoding.ReadAsync<Scale>(call.Request, Schema, "autoscaling/v1", "Scale", options.Validation);
        if (!body.TryGet(out Scale? scale, out error)) return error;
        return await WriteAsync(call, media, options, current => Apply(call.Kind, current, scale));
    }

    private async ValueTask<StatusError?> PatchAsync(ResourceCall call, MediaChoice media)
    {
        if (!WriteOptions.Read(call.Request, "PatchOptions").TryGet(out WriteOptions? options, out StatusError? error)) return error;
        if (ApplyVerb.IsAsked(call)) return await AnswerAsync(call, media, await apply.ScaleAsync(call, options, Schema));
        Outcome<Func<HiveObject, Outcome<HiveObject>>> read = await patches.ReadAsync(call, options, Schema, "autoscaling/v1", "Scale");
        if (!read.TryGet(out Func<HiveObject, Outcome<HiveObject>>? patch, out error)) return error;
        return await WriteAsync(call, media, options, current =>
            patch(call.Kind.ScaleOf(current)).TryGet(out HiveObject? patched, out StatusError? wrong)
                ? Apply(call.Kind, current, (Scale)patched)
                : wrong);
    }

    private async ValueTask<StatusError?> WriteAsync(
        ResourceCall call, MediaChoice media, WriteOptions options, Func<HiveObject, Outcome<HiveObject>> change)
    {
        Outcome<WriteAnswer> written = await writer.UpdateAsync(call.Kind, call.Namespace, call.Name, "scale", options.Of(call.Request),
            change, call.Cancellation);
        return await AnswerAsync(call, media, written);
    }

    private async ValueTask<StatusError?> AnswerAsync(ResourceCall call, MediaChoice media, Outcome<WriteAnswer> written)
    {
        if (!written.TryGet(out WriteAnswer answer, out StatusError? error)) return error;
        await negotiation.AnswerScaleAsync(call.Request, media, call.Kind.ScaleOf(answer.Value));
        return null;
    }

    private static Outcome<HiveObject> Apply(KindDefinition kind, HiveObject current, Scale scale)
    {
        if (scale.Spec.Replicas < 0)
        {
            return StatusErrors.Invalid("Scale", "autoscaling", current.Metadata.Name, CauseType.FieldValueInvalid, "spec.replicas",
                $"Invalid value: {scale.Spec.Replicas}: must be greater than or equal to 0");
        }
        ObjectMeta meta = current.Metadata with
        {
            // Uses the version that the client sent. Without one, the write applies to the current version.
            ResourceVersion = scale.Metadata.ResourceVersion,
            Uid = scale.Metadata.Uid.Length > 0 ? scale.Metadata.Uid : current.Metadata.Uid,
        };
        return kind.WithReplicas(current with { Metadata = meta }, scale.Spec.Replicas);
    }
}
