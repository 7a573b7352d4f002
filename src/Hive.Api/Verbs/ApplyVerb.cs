using System.Text.Json.Nodes;
using Hive.Api.Authorization;
using Hive.Api.Http;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>
/// PATCH with <c>application/apply-patch+yaml</c>: server-side apply. Creates the object if it does
/// not exist.
/// </summary>
public sealed class ApplyVerb(
    ObjectWriter writer, CreationCheck creation, ContentNegotiation negotiation, TimeProvider time, ApiLimits limits)
{
    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!WriteOptions.Read(call.Request, "PatchOptions").TryGet(out WriteOptions? options, out error)) return error;
        if (call.Request.Query.Text("fieldManager").Length == 0)
        {
            return StatusErrors.Invalid("PatchOptions", "meta.k8s.io", "", CauseType.FieldValueRequired, "fieldManager",
                "Required value: is required for apply patch");
        }
        Outcome<JsonObject> read = await ReadAsync(call, options);
        if (!read.TryGet(out JsonObject? applied, out error)) return error;
        bool force = call.Request.Query.Flag("force");
        WriteIntent intent = options.Of(call.Request) with { Applies = true, Forces = force };
        for (int attempt = 0; attempt < limits.ConflictRetries; attempt++)
        {
            Outcome<WriteAnswer> written = await writer.UpdateAsync(
                call.Kind, call.Namespace, call.Name, call.Subresource, intent,
                current => Merge(call, current, applied, options, force), call.Cancellation);
            if (written.TryGet(out WriteAnswer answer, out error))
            {
                call.WarnOf(answer.Value);
                await negotiation.AnswerAsync(call.Request, media, call.Kind, answer.Value);
                return null;
            }
            if (error.Code != 404 || call.Subresource.Length > 0) return error;
            if (creation.Check(call) is { } forbidden) return forbidden;
            if (!Merge(call, null, applied, options, force).TryGet(out HiveObject? fresh, out error)) return error;
            Outcome<HiveObject> created = await writer.CreateAsync(call.Kind, fresh, intent, call.Cancellation);
            if (created.TryGet(out HiveObject? stored, out error))
            {
                call.WarnOf(stored);
                await negotiation.AnswerAsync(call.Request, media, call.Kind, stored, 201);
                return null;
            }
            // Another client created the object in the meantime, so it must be updated instead.
            if (error.Reason != StatusReason.AlreadyExists) return error;
        }
        return StatusErrors.Modified(call.Kind.Plural, call.Kind.Group, call.Name);
    }

    private static async ValueTask<Outcome<JsonObject>> ReadAsync(ResourceCall call, WriteOptions options)
    {
        Outcome<byte[]> body = await call.Request.ReadBodyAsync();
        if (!body.TryGet(out byte[]? bytes, out StatusError? error)) return error;
        if (!YamlBody.ToJson(bytes, call.Request.Limits).TryGet(out byte[]? json, out error)) return error;
        // Decode the body as the kind first. This detects unknown fields, wrong types and a wrong kind.
        Outcome<HiveObject> decoded = BodyDecoding.Decode<HiveObject>(call.Request, call.Kind.Schema, call.Kind.ApiVersion, call.Kind.Kind,
            options.Validation, json, WireFormat.Json);
        if (!decoded.TryGet(out HiveObject? value, out error)) return error;
        if (value.Metadata.ManagedFields.Count > 0) return StatusErrors.BadRequest("metadata.managedFields must be nil");
        if (value.Metadata.Name.Length > 0 && value.Metadata.Name != call.Name)
        {
            return StatusErrors.BadRequest(
                $"the name of the object ({value.Metadata.Name}) does not match the name on the URL ({call.Name})");
        }
        if (!CreateVerb.InPlace(call, value).TryGet(out _, out error)) return error;
        var document = (JsonObject)HiveJson.ParseNode(json)!;
        var metadata = document["metadata"] as JsonObject ?? [];
        metadata["name"] = call.Name;
        if (call.Kind.Namespaced) metadata["namespace"] = call.Namespace;
        if (metadata.Parent is null) document["metadata"] = metadata;
        return document;
    }

    private Outcome<HiveObject> Merge(ResourceCall call, HiveObject? current, JsonObject applied, WriteOptions options, bool force)
    {
        string part = call.Subresource == "status" ? "status" : "";
        ApplyOutcome outcome = ServerSideApply.Apply(call.Kind, current, applied, options.FieldManager, force, part,
            Time.From(time.GetUtcNow()));
        if (!outcome.Ok) return StatusError.From(outcome.ConflictStatus())!;
        if (current is not null && !outcome.Changed) return current;
        Decoded<object> decoded = HiveJson.Read(call.Kind.Schema, HiveJson.WriteNode(outcome.Value));
        if (!decoded.Ok) return StatusErrors.BadRequest(decoded.Error);
        var merged = (HiveObject)decoded.Value;
        bool pinned = applied["metadata"]?["resourceVersion"] is not null;
        return pinned ? merged : merged with { Metadata = merged.Metadata with { ResourceVersion = "" } };
    }
}
