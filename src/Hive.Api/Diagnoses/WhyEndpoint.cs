using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Authorization;
using Hive.Api.History;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Store;
using Hive.Timeline;

namespace Hive.Api.Diagnoses;

/// <summary>
/// <c>GET /hive/v1/why</c> explains an object, a namespace, or all that the caller may read.
/// <c>GET /hive/v1/why/connection</c> tells whether a pod reaches a Service. Without a majority,
/// both answer from this queen's own state, and say so.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, so it holds nothing to release.")]
internal sealed class WhyEndpoint(
    ObjectStorage storage, StoreClient store, ServedResources served, Authorizer authorizer, ITimeline timeline, IPAddress dns,
    ApiLimits limits, TimeProvider time) : IEndpoint
{
    private const string Path = "/hive/v1/why", ConnectionPath = Path + "/connection";

    private const string NoMajority = "The queens have no majority, or this queen cannot reach it: nothing can be changed or replaced. "
        + "`hive status` shows which queens answer. What follows is this queen's last known state.";

    private readonly SemaphoreSlim _turns = new(limits.WhyAtOnce, limits.WhyAtOnce);

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path is not (Path or ConnectionPath)) return false;
        Outcome<JsonObject> outcome = request.IsMethod("GET") ? await AnswerAsync(request) : StatusErrors.MethodNotAllowed;
        if (outcome.TryGet(out JsonObject? answer, out StatusError? error)) await request.AnswerLineAsync(200, answer);
        else await request.RefuseAsync(error);
        return true;
    }

    private async ValueTask<Outcome<JsonObject>> AnswerAsync(ApiRequest request)
    {
        string[] known = request.Path == Path ? ["namespace", "group", "resource", "name"] : ["from", "to"];
        if (request.Http.Request.Query.Keys.Except([.. known, "timeout"]).FirstOrDefault() is { } other)
        {
            return StatusErrors.BadRequest($"there is no parameter \"{other}\"; there are: {string.Join(", ", known)}");
        }
        StoreSnapshot? fresh = await FreshAsync(request.Cancellation);
        StoreSnapshot state = fresh ?? storage.Local;
        var objects = new CallerObjects(storage, state, served.Current, authorizer, request.User);
        var past = new CallerTimeline(timeline, new EntryRights(authorizer, request.User, state));
        Outcome<Report> outcome;
        await _turns.WaitAsync(request.Cancellation);
        try
        {
            var cluster = new ClusterView(objects, time.GetUtcNow()) { Dns = dns };
            // For a large cluster the work takes too long for a thread of the pool.
            outcome = await Task.Factory.StartNew(
                () => request.Path == Path ? Examine(request, objects, cluster, past) : Connect(request, objects, cluster, past),
                request.Cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            _turns.Release();
        }
        if (!outcome.TryGet(out Report? report, out StatusError? error)) return error;
        if (fresh is null) report = report with { Verdict = Hive.Diagnoses.Health.Unknown, Note = $"{NoMajority} {report.Note}".TrimEnd() };
        JsonObject answer = report.ToJson();
        answer["majority"] = fresh is not null;
        return answer;
    }

    /// <summary>Null if no majority confirms the state in time.</summary>
    private async ValueTask<StoreSnapshot?> FreshAsync(CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(limits.WhyMajorityTimeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            return (await store.FreshAsync(ending.Token)).TryGet(out StoreSnapshot? state, out _) ? state : null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private static Outcome<Report> Examine(ApiRequest request, CallerObjects objects, ClusterView cluster, ITimeline past)
    {
        QueryParameters query = request.Query;
        (string space, string group, string resource, string name) =
            (query.Text("namespace"), query.Text("group"), query.Text("resource"), query.Text("name"));
        if (space.Contains('/', StringComparison.Ordinal)) return StatusErrors.BadRequest("the name of a namespace has no slash");
        if ($"{group}{resource}{name}".Length == 0)
        {
            KindDefinition spaces = KindOf<Namespace>.Definition;
            bool isMissing = space.Length > 0 && objects.MayRead(spaces, "", space) && objects.Find(spaces, "", space) is null;
            return isMissing ? StatusErrors.NotFound(spaces.Plural, "", space) : Diagnoser.Examine(cluster, past, space);
        }
        if (resource.Length == 0 || name.Length == 0) return StatusErrors.BadRequest("give both resource and name, or neither");
        if (objects.Kinds.Stored.FirstOrDefault(one => one.Group == group && one.Plural == resource) is not { } kind)
        {
            return StatusErrors.BadRequest($"the cluster stores no resource \"{resource}\" in the group \"{group}\"");
        }
        if (kind.Namespaced && space.Length == 0) return StatusErrors.BadRequest($"give the namespace of the {kind.Singular}");
        return Find(request, objects, kind, kind.Namespaced ? space : "", name).TryGet(out HiveObject? subject, out StatusError? error)
            ? Diagnoser.Examine(cluster, past, subject)
            : error;
    }

    private Outcome<Report> Connect(ApiRequest request, CallerObjects objects, ClusterView cluster, ITimeline past)
    {
        if (request.Query.Text("from").Split('/') is not [{ Length: > 0 } here, { Length: > 0 } pod]
            || request.Query.Text("to").Split('/') is not [{ Length: > 0 } there, var target]
            || target.Split(':') is not ([{ Length: > 0 }] or [{ Length: > 0 }, { Length: > 0 }]))
        {
            return StatusErrors.BadRequest("give from=NAMESPACE/POD and to=NAMESPACE/SERVICE or to=NAMESPACE/SERVICE:PORT");
        }
        string[] parts = target.Split(':');
        return Find(request, objects, KindOf<Pod>.Definition, here, pod).TryGet(out HiveObject? from, out StatusError? error)
            ? new Connection((Pod)from, there, parts[0], parts.ElementAtOrDefault(1) ?? "", dns).Examine(cluster, past)
            : error;
    }

    private static Outcome<HiveObject> Find(ApiRequest request, CallerObjects objects, KindDefinition kind, string space, string name)
    {
        if (!objects.MayRead(kind, space, name)) return CallerObjects.Access(kind, space, name).Forbidden(request.User.Name);
        return objects.Find(kind, space, name) is { } found ? found : StatusErrors.NotFound(kind.Plural, kind.Group, name);
    }
}
