using System.Net;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Drones;
using Hive.Api.History;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Diagnoses;
using Hive.Primitives;
using Hive.Store;
using Hive.Timeline;

namespace Hive.Features.Diagnoses;

/// <summary>One state of the cluster and its past, as one user may see them.</summary>
internal sealed record TroubleScene(CallerObjects Objects, ClusterView Cluster, ITimeline Past);

/// <summary>Makes the reports of troubles from this queen's own state, for users and for the cluster itself.</summary>
internal sealed class TroubleReports(
    ObjectStorage storage, ServedResources served, Authorizer authorizer, ITimeline timeline, IPAddress dns, TimeProvider time)
{
    public required EarlierVersions Versions { get; init; }

    public required NodeSights Sights { get; init; }

    /// <summary>Examines the whole cluster with all rights. The evidence may hold log lines, which begin with <c>log: </c>.</summary>
    public Report OfCluster(WorkBudget budget, ClusterFacts facts)
    {
        TroubleScene scene = SceneOf(null, budget, facts);
        return Diagnoser.Examine(scene.Cluster, scene.Past);
    }

    /// <param name="request">Null for the cluster itself, which has all rights.</param>
    public TroubleScene SceneOf(ApiRequest? request, WorkBudget budget, ClusterFacts facts)
    {
        Caller? user = request?.User;
        StoreSnapshot state = storage.Local;
        bool Allows(AccessRequest access) => user is null || authorizer.Decide(user, access).Allowed;
        var objects = new CallerObjects(storage, state, served.Current, Allows, budget);
        ITimeline past = request is null
            ? timeline
            : new CallerTimeline(timeline, new EntryRights(authorizer, request.User, state)) { HasChanges = KnowsChanges(request) };
        var cluster = new ClusterView(objects, time.GetUtcNow())
        {
            Earlier = entry => Versions.Before(entry, budget),
            Sights = new Sights(Sights.At(state)),
            Dns = dns,
            Budget = budget,
            Facts = facts,
            Past = past,
        };
        return new TroubleScene(objects, cluster, past);
    }

    /// <summary>The command line of a release before 0.4.0 has no <c>rollback --change</c>.</summary>
    private static bool KnowsChanges(ApiRequest request) =>
        request.Http.Request.Headers.UserAgent.ToString() is not ("hive/0.2.0" or "hive/0.3.0");
}
