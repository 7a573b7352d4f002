using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Verbs;

/// <summary>GET of one object, and of a collection.</summary>
public sealed class ReadVerbs(VersionedObjects objects, ObjectLister lister, ContentNegotiation negotiation)
{
    public async ValueTask<StatusError?> GetAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!call.Request.Query.ResourceVersion().TryGet(out ulong? revision, out error)) return error;
        var options = new ListOptions(revision switch
        {
            null => ListFreshness.Newest,
            0 => ListFreshness.Any,
            _ => ListFreshness.NotOlderThan,
        }, (long)(revision ?? 0), 0, null);
        Outcome<StoreSnapshot> opened = await lister.OpenAsync(options, call.Cancellation);
        if (!opened.TryGet(out StoreSnapshot? at, out error)) return error;
        if (!(await objects.FindAsync(at, call.Kind, call.Namespace, call.Name, call.Cancellation)).TryGet(
            out Stored<HiveObject>? stored, out error))
        {
            return error;
        }
        // This queen may have learnt of a revocation only through the read barrier.
        if (call.Request.Permit?.Revocation() is { } revoked) return revoked;
        if (stored is not { } found) return call.NotFound();
        await negotiation.AnswerAsync(call.Request, media, call.Kind, found.Value);
        return null;
    }

    public async ValueTask<StatusError?> ListAsync(ResourceCall call)
    {
        if (!call.Media.TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!ListOptions.Read(call.Request.Query).TryGet(out ListOptions? options, out error)) return error;
        if (!Selection.Read(call.Kind, call.Request.Query, call.Name).TryGet(out Selection? selection, out error)) return error;
        if (options.PastRevision is { } past && call.Request.CheckPast(past) is { } hidden) return hidden;
        Outcome<ListPage> listed = await lister.ListAsync(call.Kind, call.Namespace, selection, options, call.Cancellation);
        if (!listed.TryGet(out ListPage? page, out error)) return error;
        if (call.Request.Permit?.Revocation() is { } revoked) return revoked;
        await negotiation.AnswerListAsync(call.Request, media, call.Kind, page.Items, page.Meta, page.Pairs);
        return null;
    }
}
