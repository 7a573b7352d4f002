using Hive.Api.Branches;
using Hive.Api.History;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Queen;
using Hive.Timeline;
using Microsoft.AspNetCore.Http;

namespace Hive.Api;

/// <summary>
/// Serves the API below <c>/history/</c> and <c>/branches/NAME/</c>. The past is read from the
/// store's own versions or from the timeline, so such a request copies nothing.
/// </summary>
/// <param name="present">The endpoints of the cluster itself.</param>
internal sealed class CopyEndpoint(
    IQueen queen, ApiServerOptions options, BranchTable branches, VersionEndpoint versions, IReadOnlyList<IEndpoint> present) : IEndpoint
{
    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Copy is not { } copy) return false;
        if (copy.IsEveryVersion) return await versions.TryServeAsync(request);
        if ((Check(request, copy) ?? await ServeAsync(request, copy)) is { } error) await request.RefuseAsync(error);
        return true;
    }

    private static bool IsOpenApi(ApiRequest request) => request.Path.StartsWith("/openapi", StringComparison.Ordinal);

    private static StatusError? Check(ApiRequest request, ClusterCopy copy)
    {
        if (request.Target is null && !IsOpenApi(request) && request.Path != "/version") return StatusErrors.PageNotFound;
        if (request.Target?.Subresource is "log" or "exec" or "attach" or "portforward" or "proxy")
        {
            return StatusErrors.BadRequest(
                "no containers run in the past or in a branch of the cluster, so there is nothing to connect to");
        }
        if (copy.IsHistory && !HttpMethods.IsGet(request.Http.Request.Method) && !HttpMethods.IsHead(request.Http.Request.Method))
        {
            return StatusErrors.MethodNotAllowed with
            {
                Message = "the past cannot be changed: use the address of the cluster without /history, or create a branch",
            };
        }
        return null;
    }

    private async ValueTask<StatusError?> ServeAsync(ApiRequest request, ClusterCopy copy)
    {
        if (!copy.IsHistory) return await ServeBranchAsync(request, copy.Name);
        if (!(await OpenAsync(copy.Name, request.Cancellation)).TryGet(out PastState? past, out StatusError? error)) return error;
        // The version and the schemas are those of the present. Callers without credentials may ask for the version.
        if (request.Target is null) return await ServeAsync(request, present);
        if (request.CheckPast(past.Store.Revision.Value) is { } hidden) return hidden;
        using var server = new ObjectServer(new PastQueen(past.Store, queen), options);
        if (past.Keys is not null && PrepareTimeline(request, past, server.Served) is { } lost) return lost;
        return await ServeAsync(request, server.Endpoints);
    }

    private async ValueTask<StatusError?> ServeBranchAsync(ApiRequest request, string name)
    {
        if (!branches.Use(name).TryGet(out ServedBranch? branch, out StatusError? error)) return error;
        try
        {
            if (branch.MadeAt < request.Permit?.OldestRevision())
            {
                return StatusErrors.Expired($"{ApiRequest.BeforeNamespace}, and this branch is older; make a new one");
            }
            return await ServeAsync(request, branch.Endpoints);
        }
        finally
        {
            branches.Release(branch);
        }
    }

    private static async ValueTask<StatusError?> ServeAsync(ApiRequest request, IReadOnlyList<IEndpoint> endpoints)
    {
        foreach (IEndpoint endpoint in endpoints)
        {
            if (await endpoint.TryServeAsync(request)) return null;
        }
        return StatusErrors.PageNotFound;
    }

    private async ValueTask<Outcome<PastState>> OpenAsync(string when, CancellationToken cancellation)
    {
        DateTimeOffset now = options.Time.GetUtcNow();
        if (!Moment.TryParse(when, now, out Moment moment))
        {
            return StatusErrors.BadRequest($"\"{when}\" is not a point in time; use {Moment.Forms}");
        }
        if (moment.Time > now + ApiLimits.ClockDifference)
        {
            return StatusErrors.BadRequest($"{when} is in the future; this queen's clock shows {now.UtcDateTime:yyyy-MM-ddTHH:mm:ssZ}");
        }
        return await PastState.OpenAsync(queen.Store, options.Timeline, moment, cancellation);
    }

    /// <summary>Refuses what the timeline cannot answer, and makes the answer say what it lacks.</summary>
    private static StatusError? PrepareTimeline(ApiRequest request, PastState past, ServedResources served)
    {
        RequestTarget target = request.Target!;
        if (target.Watch || request.Query.Flag("watch"))
        {
            return StatusErrors.Expired("only the timeline reaches back to that time, and it cannot be watched; list the objects instead");
        }
        if (!served.Current.TryFind(target.Group, target.Version, target.Resource, out KindDefinition? kind)) return null;
        string key = ObjectStorage.KeyOf(kind, target.Namespace, target.Name);
        if (!ChangeRecords.IsFollowed(KeySpace.Bytes(key)))
        {
            return StatusErrors.Expired($"only the timeline reaches back to that time, and it keeps no {kind.Plural}; name a later time");
        }
        // The definitions of custom resources have been read, which the caller did not ask for.
        past.Keys!.ForgetUnknown();
        if (target.Name.Length > 0) past.Keys.Find(KeySpace.Bytes(key), past.Store.Revision);
        if (past.Keys.Unknown.Count > 0)
        {
            return StatusErrors.Expired($"the timeline no longer has the version of {kind.Plural} \"{target.Name}\" at that time; "
                + "`hive history` lists the kept ones");
        }
        request.Http.Response.OnStarting(() =>
        {
            if (request.Refused is not { Code: not 404 }) past.Warnings().ToList().ForEach(request.Warn);
            return Task.CompletedTask;
        });
        return null;
    }
}
