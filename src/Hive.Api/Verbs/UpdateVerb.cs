using Hive.Api.Authorization;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>PUT on an object or its status.</summary>
public sealed class UpdateVerb(ObjectWriter writer, CreationCheck creation, ContentNegotiation negotiation)
{
    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!WriteOptions.Read(call.Request, "UpdateOptions").TryGet(out WriteOptions? options, out error)) return error;
        Outcome<HiveObject> body = await BodyDecoding.ReadAsync<HiveObject>(call.Request, call.Kind.Schema, call.Kind.ApiVersion,
            call.Kind.Kind, options.Validation);
        if (!body.TryGet(out HiveObject? value, out error)) return error;
        if (!CreateVerb.InPlace(call, value).TryGet(out value, out error)) return error;
        if (value.Metadata.Name.Length == 0)
        {
            return StatusErrors.Invalid(call.Kind.Kind, call.Kind.Group, call.Name, CauseType.FieldValueRequired, "metadata.name",
                "Required value: name is required");
        }
        if (value.Metadata.Name != call.Name)
        {
            return StatusErrors.BadRequest(
                $"the name of the object ({value.Metadata.Name}) does not match the name on the URL ({call.Name})");
        }
        if (value.Metadata.ResourceVersion.Length > 0 && !ulong.TryParse(value.Metadata.ResourceVersion, out _))
        {
            return StatusErrors.Invalid(call.Kind.Kind, call.Kind.Group, call.Name, CauseType.FieldValueInvalid,
                "metadata.resourceVersion", $"Invalid value: \"{value.Metadata.ResourceVersion}\": must be an unsigned integer");
        }
        Outcome<WriteAnswer> written = await writer.UpdateAsync(
            call.Kind, call.Namespace, call.Name, call.Subresource, options.Of(call.Request), _ => Versioned(call, value),
            call.Cancellation);
        if (!written.TryGet(out WriteAnswer answer, out error))
        {
            bool create = error.Code == 404 && call.Kind.Kind == "Lease" && call.Subresource.Length == 0;
            return create ? await CreateAsync(call, media, options, value) : error;
        }
        call.WarnOf(answer.Value);
        await negotiation.AnswerAsync(call.Request, media, call.Kind, answer.Value);
        return null;
    }

    /// <summary>Some kinds need a resourceVersion, because a blind write could undo that of another client.</summary>
    private static Outcome<HiveObject> Versioned(ResourceCall call, HiveObject value)
    {
        if (!call.Kind.NeedsResourceVersionOnUpdate || value.Metadata.ResourceVersion is not ("" or "0")) return value;
        return StatusErrors.Invalid(call.Kind.Plural, call.Kind.Group, call.Name, CauseType.FieldValueInvalid, "metadata.resourceVersion",
            "Invalid value: 0x0: must be specified for an update");
    }

    /// <summary>Creates a Lease with PUT, because older clients rely on it.</summary>
    private async ValueTask<StatusError?> CreateAsync(ResourceCall call, MediaChoice media, WriteOptions options, HiveObject value)
    {
        if (value.Metadata.ResourceVersion.Length > 0) return call.NotFound();
        if (creation.Check(call) is { } forbidden) return forbidden;
        Outcome<HiveObject> created = await writer.CreateAsync(call.Kind, value, options.Of(call.Request), call.Cancellation);
        if (!created.TryGet(out HiveObject? stored, out StatusError? error)) return error;
        call.WarnOf(stored);
        await negotiation.AnswerAsync(call.Request, media, call.Kind, stored, 201);
        return null;
    }
}
