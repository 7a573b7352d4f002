using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Operations;
using Hive.Operations.Verdicts;
using Hive.Primitives;

namespace Hive.Features.Diagnoses;

/// <summary>
/// <c>GET /hive/v1/rollouts</c> gives the verdict on objects, from one state of the store.
/// <c>--wait</c>, operations, <c>hive upgrade</c> and the dashboard all ask it.
/// </summary>
internal sealed class RolloutEndpoint(TroubleReports reports, ClusterSurvey survey, StoreClient store) : IEndpoint
{
    private const int MostTargets = RolloutQuestion.MostTargets;

    private static readonly string[] Parameters = ["namespace", "goal", "object"];

    private static readonly StatusError TooMuchWork =
        new(422, "Invalid", "these objects are too many for one request; name a namespace, or fewer objects");

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != RolloutQuestion.Path) return false;
        Outcome<RolloutList> outcome = await AnswerAsync(request);
        if (outcome.TryGet(out RolloutList? list, out StatusError? error)) await request.AnswerJsonAsync(200, OperationJson.Write(list));
        else await request.RefuseAsync(error);
        return true;
    }

    private static Outcome<RolloutQuestion> ReadQuestion(ApiRequest request)
    {
        if (request.Http.Request.Query.Keys.Except([.. Parameters, "timeout"]).FirstOrDefault() is { } other)
        {
            return StatusErrors.BadRequest($"there is no parameter \"{other}\"; there are: {string.Join(", ", Parameters)}");
        }
        WaitGoal? goal = request.Query.Text("goal") switch
        {
            "started" => WaitGoal.Started,
            "ready" or "" => WaitGoal.Ready,
            "serving" => WaitGoal.Serving,
            _ => null,
        };
        if (goal is null) return StatusErrors.BadRequest("the goal must be started, ready or serving");

        string space = request.Query.Text("namespace");
        WaitTarget?[] targets = [.. request.Http.Request.Query["object"].Select(text => RolloutQuestion.ParseTarget(space, text ?? ""))];
        if (targets.Contains(null)) return StatusErrors.BadRequest("name a workload, Service or route as in object=apps/v1/Deployment/web");
        if (targets.Length > MostTargets) return StatusErrors.BadRequest($"name at most {MostTargets} objects");
        if (targets.Length > 0 && space.Length == 0) return StatusErrors.BadRequest("an object needs its namespace");
        if (targets.Length == 0 && goal == WaitGoal.Serving) return StatusErrors.BadRequest("the goal serving needs an object");
        return new RolloutQuestion(space, goal.Value, [.. targets.OfType<WaitTarget>().Distinct()]);
    }

    /// <summary>A kind that the caller may not list is refused, because a verdict without it would be wrong.</summary>
    private static Outcome<List<HiveObject>> ReadInputs(
        ApiRequest request, RolloutQuestion question, CallerObjects objects, WorkBudget budget)
    {
        List<HiveObject> inputs = [];
        foreach ((string apiVersion, string name) in question.ListInputs())
        {
            if (!objects.Kinds.TryFindStored(apiVersion, name, out KindDefinition? kind)) continue;
            var access = new AccessRequest("list", kind.Group, kind.Plural, Subresource: "", question.Namespace, Name: "");
            if (!objects.MayRead(kind, question.Namespace, name: "")) return access.Forbidden(request.User.Name);
            inputs.AddRange(budget.Each(objects.Scan(kind, question.Namespace, prefix: "")));
        }
        return inputs;
    }

    private async Task<Outcome<RolloutList>> AnswerAsync(ApiRequest request)
    {
        if (!ReadQuestion(request).TryGet(out RolloutQuestion? question, out StatusError? error)) return error;
        if ((await store.FreshAsync(request.Cancellation)).Error is { } unconfirmed) return unconfirmed;

        ClusterFacts facts = question.Goal == WaitGoal.Serving ? await survey.OfVolumesAsync(request.Cancellation) : ClusterFacts.None;
        try
        {
            return await request.Account.WorkAsync(budget => Judge(request, question, facts, budget));
        }
        catch (BudgetSpentException)
        {
            return TooMuchWork;
        }
    }

    private Outcome<RolloutList> Judge(ApiRequest request, RolloutQuestion question, ClusterFacts facts, WorkBudget budget)
    {
        TroubleScene scene = reports.SceneOf(request, budget, facts);
        if (request.Permit?.Revocation() is { } revoked) return revoked;
        if (!ReadInputs(request, question, scene.Objects, budget).TryGet(out List<HiveObject>? inputs, out StatusError? forbidden))
        {
            return question.Targets.Count > 0 ? forbidden : new RolloutList([], IsCut: true);
        }

        var rules = new RolloutRules(inputs, question.Goal);
        List<RolloutState> states = rules.JudgeAll(question.Targets);
        if (!rules.NeedsDiagnoses(states)) return new RolloutList(states);

        budget.Spend(inputs.OfType<Service>().LongCount() * states.Sum(state => state.Pods.Count));
        return Diagnose(() => reports.SceneOf(request, budget, facts), rules, rules.WithServices(states));
    }

    /// <summary>A scene remembers the object that was asked about, so each object gets a new one.</summary>
    private static RolloutList Diagnose(Func<TroubleScene> newScene, RolloutRules rules, List<RolloutState> states)
    {
        List<RolloutState> examined = [];
        bool isCut = false;
        foreach (RolloutState state in states)
        {
            TroubleScene scene = newScene();
            Report report = Diagnoser.Examine(scene.Cluster, scene.Past, rules.Find(state.Target)!);
            Diagnosis? failure = report.Diagnoses.FirstOrDefault(one => one.Severity != Severity.Warning);
            examined.Add(failure is null ? state : state.WithFailure(failure.Rule, failure.Summary));
            isCut |= report.IsCut;
        }
        return new RolloutList(examined, isCut);
    }
}
