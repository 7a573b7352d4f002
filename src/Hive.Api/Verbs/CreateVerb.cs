using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>POST on a collection.</summary>
public sealed class CreateVerb(ObjectWriter writer, ContentNegotiation negotiation)
{
    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!WriteOptions.Read(call.Request, "CreateOptions").TryGet(out WriteOptions? options, out error)) return error;
        Outcome<HiveObject> body = await BodyDecoding.ReadAsync<HiveObject>(call.Request, call.Kind.Schema, call.Kind.ApiVersion,
            call.Kind.Kind, options.Validation);
        if (!body.TryGet(out HiveObject? value, out error)) return error;
        if (!InPlace(call, value).TryGet(out value, out error)) return error;
        if (value.Metadata.ResourceVersion is not ("" or "0"))
        {
            return StatusErrors.BadRequest("resourceVersion should not be set on objects to be created");
        }
        if (value.Metadata.Name.Length == 0 && value.Metadata.GenerateName.Length == 0)
        {
            return StatusErrors.Invalid(call.Kind.Kind, call.Kind.Group, "", CauseType.FieldValueRequired, "metadata.name",
                "Required value: name or generateName is required");
        }
        Outcome<HiveObject> created = await writer.CreateAsync(call.Kind, value, options.Of(call.Request), call.Cancellation);
        if (!created.TryGet(out HiveObject? stored, out error)) return error;
        call.WarnOf(stored);
        await negotiation.AnswerAsync(call.Request, media, call.Kind, stored, 201);
        return null;
    }

    /// <summary>
    /// Sets the namespace from the URL. The object may have no namespace, but not a different one.
    /// </summary>
    public static Outcome<HiveObject> InPlace(ResourceCall call, HiveObject value)
    {
        string given = value.Metadata.Namespace;
        if (!call.Kind.Namespaced)
        {
            return given.Length == 0 ? value : value with { Metadata = value.Metadata with { Namespace = "" } };
        }
        if (call.Namespace.Length == 0) return StatusErrors.BadRequest("an empty namespace may not be set during creation");
        if (given.Length > 0 && given != call.Namespace)
        {
            return StatusErrors.BadRequest(
                $"the namespace of the provided object does not match the namespace sent on the request ({given} does not match {call.Namespace})");
        }
        return given.Length > 0 ? value : value with { Metadata = value.Metadata with { Namespace = call.Namespace } };
    }
}
