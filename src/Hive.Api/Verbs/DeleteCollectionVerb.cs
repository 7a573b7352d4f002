using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>DELETE on a collection: deletes each object separately, like a single DELETE, and answers with them as they were listed.</summary>
public sealed class DeleteCollectionVerb(ObjectLister lister, ObjectRemover remover, ContentNegotiation negotiation)
{
    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!ListOptions.Read(call.Request.Query).TryGet(out ListOptions? options, out error)) return error;
        if (!Selection.Read(call.Kind, call.Request.Query, "").TryGet(out Selection? selection, out error)) return error;
        if (!(await DeleteVerb.ReadOptionsAsync(call)).TryGet(out DeleteOptions? delete, out error)) return error;
        Outcome<ListPage> listed = await lister.ListAsync(call.Kind, call.Namespace, selection, options, call.Cancellation);
        if (!listed.TryGet(out ListPage? page, out error)) return error;
        foreach (HiveObject item in page.Items)
        {
            Outcome<DeleteAnswer> outcome = await remover.DeleteAsync(call.Kind, item.Metadata.Namespace, item.Metadata.Name, delete,
                WriteIntent.Delete(call.Request, delete), call.Cancellation);
            if (outcome.Error is { Code: not 404 } refused) return refused;
        }
        await negotiation.AnswerListAsync(call.Request, media, call.Kind, page.Items, page.Meta, page.Pairs);
        return null;
    }
}
