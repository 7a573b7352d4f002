using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>PATCH on an object or its status.</summary>
public sealed class PatchVerb(ObjectWriter writer, PatchApplication patches, ApplyVerb apply, ContentNegotiation negotiation)
{
    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (ApplyVerb.IsAsked(call)) return await apply.RunAsync(call);
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!WriteOptions.Read(call.Request, "PatchOptions").TryGet(out WriteOptions? options, out error)) return error;
        Outcome<Func<HiveObject, Outcome<HiveObject>>> read =
            await patches.ReadAsync(call, options, call.Kind.Schema, call.Kind.ApiVersion, call.Kind.Kind);
        if (!read.TryGet(out Func<HiveObject, Outcome<HiveObject>>? patch, out error)) return error;
        Outcome<WriteAnswer> written = await writer.UpdateAsync(
            call.Kind, call.Namespace, call.Name, call.Subresource, options.Of(call.Request),
            current => Apply(call, patch, current), call.Cancellation);
        if (!written.TryGet(out WriteAnswer answer, out error)) return error;
        call.WarnOf(answer.Value);
        await negotiation.AnswerAsync(call.Request, media, call.Kind, answer.Value);
        return null;
    }

    private static Outcome<HiveObject> Apply(ResourceCall call, Func<HiveObject, Outcome<HiveObject>> patch, HiveObject current)
    {
        if (!patch(current).TryGet(out HiveObject? next, out StatusError? error)) return error;
        if (next.Metadata.Name != current.Metadata.Name)
        {
            return StatusErrors.BadRequest(
                $"the name of the object ({next.Metadata.Name}) does not match the name on the URL ({call.Name})");
        }
        if (!CreateVerb.InPlace(call, next).TryGet(out next, out error)) return error;
        if (next.Metadata.Uid.Length > 0 && next.Metadata.Uid != current.Metadata.Uid && !IsPinned(next, current))
        {
            return StatusErrors.Invalid(call.Kind.Kind, call.Kind.Group, call.Name, CauseType.FieldValueInvalid, "metadata.uid",
                $"Invalid value: \"{next.Metadata.Uid}\": field is immutable");
        }
        return IsPinned(next, current) ? next : next with { Metadata = next.Metadata with { ResourceVersion = "" } };
    }

    /// <summary>If the patch sets the resourceVersion, it applies only to that version. Otherwise it applies to the current one.</summary>
    private static bool IsPinned(HiveObject next, HiveObject current) => next.Metadata.ResourceVersion != current.Metadata.ResourceVersion;
}
