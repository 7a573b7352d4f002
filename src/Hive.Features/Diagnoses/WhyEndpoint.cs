using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Primitives;
using Hive.Timeline;

namespace Hive.Features.Diagnoses;

/// <summary>
/// <c>GET /hive/v1/why</c> explains an object, a namespace, or all that the caller may read.
/// <c>GET /hive/v1/why/connection</c> tells whether a pod reaches a Service. Without a majority,
/// both answer from this queen's own state, and say so.
/// </summary>
internal sealed class WhyEndpoint(
    TroubleReports reports, ClusterSurvey survey, RunningLogs logs, StoreClient store, ApiLimits limits, TimeProvider time) : IEndpoint
{
    private const string Path = "/hive/v1/why", ConnectionPath = Path + "/connection";

    private const string NoMajority = "The queens have no majority, or this queen cannot reach it: nothing can be changed or replaced. "
        + "`hive status` shows which queens answer. What follows is this queen's last known state.";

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
        string[] known = request.Path == Path ? ["namespace", "group", "resource", "name", "subject"] : ["from", "to"];
        if (request.Http.Request.Query.Keys.Except([.. known, "timeout"]).FirstOrDefault() is { } other)
        {
            return StatusErrors.BadRequest($"there is no parameter \"{other}\"; there are: {string.Join(", ", known)}");
        }
        bool isOfCluster = request.Path == Path && request.Query.Text("namespace").Length == 0;
        Task<ClusterFacts> taken = isOfCluster
            ? survey.ForAsync(request.User, request.Cancellation)
            : survey.OfVolumesAsync(request.Cancellation);
        bool hasMajority = await CatchUpAsync(request.Cancellation);
        ClusterFacts facts = await taken;
        Outcome<Report> outcome = await request.Account.WorkAsync(budget => Explain(request, facts, budget));
        if (!outcome.TryGet(out Report? report, out StatusError? error)) return error;
        if (hasMajority) report = await logs.CompleteAsync(report, request.Cancellation);
        else report = report with { Verdict = Hive.Diagnoses.Health.Unknown, Note = $"{NoMajority} {report.Note}".TrimEnd() };
        return (report with { HasMajority = hasMajority }).ToJson();
    }

    private Outcome<Report> Explain(ApiRequest request, ClusterFacts facts, WorkBudget budget)
    {
        (CallerObjects objects, ClusterView cluster, ITimeline past) = reports.SceneOf(request, budget, facts);
        if (request.Permit?.Revocation() is { } revoked) return revoked;
        return request.Path == Path ? Examine(request, objects, cluster, past) : Connect(request, objects, cluster, past);
    }

    /// <summary>False if no majority confirms the state in time.</summary>
    private async ValueTask<bool> CatchUpAsync(CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(limits.WhyMajorityTimeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            return (await store.FreshAsync(ending.Token)).Error is null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    private static Outcome<Report> Examine(ApiRequest request, CallerObjects objects, ClusterView cluster, ITimeline past)
    {
        if (request.Query.Text("subject").Length > 0) return ExamineSubject(request, cluster, past);
        if (request.Subject is { } named)
        {
            if (!Find(objects, named).TryGet(out HiveObject? subject, out StatusError? error)) return error;
            return Diagnoser.Examine(cluster, past, subject);
        }
        string space = request.Query.Text("namespace");
        KindDefinition spaces = KindOf<Namespace>.Definition;
        bool isMissing = space.Length > 0 && objects.MayRead(spaces, "", space) && objects.Find(spaces, "", space) is null;
        return isMissing ? StatusErrors.NotFound(spaces.Plural, "", space) : Diagnoser.Examine(cluster, past, space);
    }

    private static Outcome<Report> ExamineSubject(ApiRequest request, ClusterView cluster, ITimeline past)
    {
        bool isAlone = request.Subject is null && request.Query.Text("namespace").Length == 0;
        if (!isAlone || ClusterSubject.Parse(request.Query.Text("subject")) is not { } subject)
        {
            return StatusErrors.BadRequest("give subject=queen/NAME, cluster/PART or receiver/NAME, and no namespace or resource");
        }
        if (ReferenceEquals(cluster.Facts, ClusterFacts.None))
        {
            return StatusErrors.Forbidden(subject.Type, "", subject.Name, "your role must grant the path /hive/v1/queens");
        }
        if (subject.FindWrongName(cluster.Facts) is { } problem) return StatusErrors.BadRequest(problem);
        return subject.Examine(cluster, past);
    }

    private static Outcome<Report> Connect(ApiRequest request, CallerObjects objects, ClusterView cluster, ITimeline past)
    {
        if (request.Query.Text("to").Split('/') is not [{ Length: > 0 } there, var target]
            || target.Split(':') is not ([{ Length: > 0 }] or [{ Length: > 0 }, { Length: > 0 }]))
        {
            return RouteSubject.MalformedConnection;
        }
        string[] parts = target.Split(':');
        return Find(objects, request.Subject!).TryGet(out HiveObject? from, out StatusError? error)
            ? new Connection((Pod)from, there, parts[0], parts.ElementAtOrDefault(1) ?? "", cluster.Dns).Examine(cluster, past)
            : error;
    }

    private static Outcome<HiveObject> Find(CallerObjects objects, RouteSubject named)
    {
        if (named.KindIn(objects.Kinds) is not { } kind)
        {
            return StatusErrors.BadRequest($"the cluster stores no resource \"{named.Resource}\" in the group \"{named.Group}\"");
        }
        HiveObject? found = objects.Find(kind, named.Namespace, named.Name);
        return found is null ? StatusErrors.NotFound(kind.Plural, kind.Group, named.Name) : found;
    }
}
