using Hive.Client.Kubernetes;

namespace Hive.Transfer.Copying;

/// <summary>Lets the cluster check the steps of a plan with dry runs. It changes nothing there.</summary>
internal sealed class PlanCheck
{
    private readonly CopyTarget _target;
    private readonly CopyChoices _choices;
    private readonly CopyStage _firstStage;
    private readonly HashSet<string> _newSpaces, _newTypes;

    private PlanCheck(CopyTarget target, CopyPlan plan)
    {
        (_target, _choices) = (target, plan.Choices);
        _firstStage = plan.Changes.Select(CopyOrder.StageOf).FirstOrDefault();
        _newSpaces = [.. plan.Changes.Where(step => step is { Object.Type: "Namespace", Present: null }).Select(step => step.Object.Name)];
        _newTypes =
            [.. plan.Changes.Select(step => step.Object).Where(item => item.Type == CopyOrder.Definition).Select(CopyOrder.DefinedType)];
    }

    /// <summary>Makes the plan for saved objects, and checks it.</summary>
    /// <param name="present">Null: it is read here.</param>
    /// <exception cref="ReadFailure">The cluster cannot be read.</exception>
    public static async Task<CopyPlan> PlanAsync(
        KubernetesClient client, IReadOnlyList<SavedObject> saved, PresentCluster? present, CopyChoices choices,
        CancellationToken cancellation)
    {
        var target = new CopyTarget(client, cancellation);
        await target.LearnKindsAsync([]);
        CopyPlan plan = CopyPlanner.Plan(saved, present ?? await target.ReadAsync(saved), choices);
        var check = new PlanCheck(target, plan);
        CopyStep[] steps = [.. plan.Steps];
        await target.ForEachAsync(Enumerable.Range(0, steps.Length), async at => steps[at] = await check.CheckAsync(steps[at]));
        return plan.With(steps);
    }

    private async Task<CopyStep> CheckAsync(CopyStep step)
    {
        if (step.Action is not (CopyAction.Create or CopyAction.Replace or CopyAction.KeepOther or CopyAction.Delete)) return step;
        if (_target.ResourceOf(step.Object) is not { } resource)
        {
            return _newTypes.Contains(step.Object.Type) ? step : step.Stopped(CopyAction.Refuse, CopyTarget.NotServed(step.Object));
        }
        var requests = new CopyRequests(resource, step.Object, _choices);
        if (step.Action == CopyAction.Create) return await CheckCreationAsync(step, requests);
        if (step.Action == CopyAction.Delete) return Judge(step, await _target.TryAsync(requests.Delete(isDryRun: true)));
        (ApiAnswer tried, SavedObject present) = await _target.ReplaceAsync(step, requests, isDryRun: true);
        // Two servers may fill in other defaults, so the target says whether anything would change.
        if (tried is { Ok: true, Body: { } would } && CopyForms.HaveSameContent(would, present.Json)) return step.Stopped(CopyAction.Keep);
        return step.Action == CopyAction.KeepOther && tried.Code != 0 ? step : Judge(step, tried);
    }

    private async Task<CopyStep> CheckCreationAsync(CopyStep step, CopyRequests requests)
    {
        if (step.TakesFormerVolume && await _target.ReserveVolumeAsync(step.Object, isDryRun: true) is { } lack)
        {
            step = CopyPlanner.WithNewVolume(step, lack);
        }
        SavedObject saved = step.Object;
        if (_newSpaces.Contains(saved.Namespace)) return step;
        // Without its status, a finished Job would run again.
        if (CopyForms.IsFinishedJob(saved) && (await _target.TryAsync(requests.Patch([], "/status"))).Code == 403)
        {
            return CopyPlanner.LeaveFinished(saved);
        }
        SavedObject sent = CopyForms.Held(saved);
        ApiAnswer answer = await _target.TryAsync(requests.Create(sent, isWhole: false));
        if (answer.Code == 403 && saved.IsRevision) return step.Stopped(CopyAction.Derive);
        if (CopyForms.GiveUpAllocation(sent, answer.Body) is { } loss) return step with { Note = loss };
        if (RepeatedMutations.ExplainRefusal(sent, answer) is { } refusal) return step.Stopped(CopyAction.Refuse, refusal);
        return answer.Reason == "AlreadyExists" ? step : Judge(step, answer);
    }

    /// <summary>An earlier step may bring the account, role or quota that a refused step needs.</summary>
    private CopyStep Judge(CopyStep step, ApiAnswer answer)
    {
        if (answer.Ok) return step;
        bool isInvalid = answer.Code is 0 or 400 or 422 && !_newTypes.Contains(step.Object.Type);
        return isInvalid || CopyOrder.StageOf(step) == _firstStage
            ? step.Stopped(CopyAction.Refuse, answer.Message)
            : step with { Note = $"is refused unless an earlier step helps: {answer.Message}" };
    }
}
