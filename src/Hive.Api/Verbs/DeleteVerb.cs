using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>DELETE on an object.</summary>
public sealed class DeleteVerb(ObjectRemover remover, ContentNegotiation negotiation, ApiLimits limits)
{
    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!(await ReadOptionsAsync(call)).TryGet(out DeleteOptions? options, out error)) return error;
        Outcome<DeleteAnswer> outcome = await remover.DeleteAsync(call.Kind, call.Namespace, call.Name, options,
            WriteIntent.Delete(call.Request, options), call.Cancellation);
        if (!outcome.TryGet(out DeleteAnswer answer, out error)) return error;
        bool showsObject = !answer.Removed || answer.Value is Pod;
        if (showsObject) await negotiation.AnswerAsync(call.Request, media with { Shape = ObjectShape.Full }, call.Kind, answer.Value);
        else await AnswerStatusAsync(call, media, answer.Value);
        return null;
    }

    private ValueTask AnswerStatusAsync(ResourceCall call, MediaChoice media, HiveObject value)
    {
        var details = new StatusErrorDetails(value.Metadata.Name, call.Kind.Group, call.Kind.Plural, value.Metadata.Uid);
        return media.Format == WireFormat.Protobuf
            ? ResponseWriting.WriteAsync(call.Request.Http, 200, HiveProtobuf.Write(StatusEncoding.SuccessDocument(details)),
                MediaTypes.Protobuf, limits)
            : ResponseWriting.WriteJsonAsync(call.Request.Http, 200, StatusEncoding.Success(details), media.Format, limits);
    }

    /// <summary>Reads the options from the body, or from the query for simple clients.</summary>
    public static async ValueTask<Outcome<DeleteOptions>> ReadOptionsAsync(ResourceCall call)
    {
        Outcome<byte[]> read = await call.Request.ReadBodyAsync();
        if (!read.TryGet(out byte[]? body, out StatusError? error)) return error;
        var options = new DeleteOptions();
        if (body.Length > 0)
        {
            if (MediaTypes.BodyFormat(call.Request.Http.Request.ContentType) is not { } format) return StatusErrors.UnsupportedMediaType;
            Outcome<DeleteOptions> decoded = BodyDecoding.Decode<DeleteOptions>(
                call.Request, TypeSchema.Of(typeof(DeleteOptions)), options.ApiVersion, options.Kind, FieldValidation.Ignore, body, format);
            if (!decoded.TryGet(out options, out error)) return error;
        }
        else if (!FromQuery(call.Request.Query).TryGet(out options, out error))
        {
            return error;
        }
        return Check(options) is { } wrong ? wrong : options;
    }

    private static Outcome<DeleteOptions> FromQuery(QueryParameters query)
    {
        if (!query.Number("gracePeriodSeconds").TryGet(out long? grace, out StatusError? error)) return error;
        return new DeleteOptions
        {
            GracePeriodSeconds = grace,
            PropagationPolicy = query.Has("propagationPolicy") ? query.Text("propagationPolicy") : null,
            OrphanDependents = query.Has("orphanDependents") ? query.Flag("orphanDependents") : null,
            DryRun = [.. query.All("dryRun").Where(value => value.Length > 0)],
        };
    }

    private static StatusError? Check(DeleteOptions options)
    {
        if (WriteOptions.CheckDryRun([.. options.DryRun], "DeleteOptions") is { } error) return error;
        string? policy = options.PropagationPolicy;
        if (policy is not null && options.OrphanDependents is not null)
        {
            return Invalid(CauseType.FieldValueInvalid, "propagationPolicy",
                $"Invalid value: \"{policy}\": orphanDependents and deletionPropagation cannot be both set");
        }
        if (policy is not (null or DeletionPropagation.Foreground or DeletionPropagation.Background or DeletionPropagation.Orphan))
        {
            return Invalid(CauseType.FieldValueNotSupported, "propagationPolicy",
                $"Unsupported value: \"{policy}\": supported values: \"Foreground\", \"Background\", \"Orphan\", \"nil\"");
        }
        return null;
    }

    private static StatusError Invalid(string reason, string field, string message) =>
        StatusErrors.Invalid("DeleteOptions", "meta.k8s.io", "", reason, field, message);
}
