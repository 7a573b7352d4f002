using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Reading;

namespace Hive.Transfer.Verdicts;

/// <summary>How much a wait demands. Each goal includes those before it.</summary>
internal enum WaitGoal { Started, Ready, Serving }

/// <summary>Asks the cluster how far objects have come: by their status, their ports, and the rules of <c>hive why</c>.</summary>
internal sealed class RolloutSurvey(KubernetesClient client, WaitGoal goal, IReporter reporter, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(700);

    private readonly Dictionary<WaitTarget, string> _shown = [];
    private readonly PortTrial _ports = new(client, reporter, cancellation);

    private FrontTrial Fronts => field ??= new(client, _ports, reporter, cancellation);

    public static bool CanJudge(WaitTarget target) => GatewayRollout.PluralOf(target) is not null || (target.ApiVersion, target.Kind)
        is ("apps/v1", "Deployment" or "StatefulSet" or "DaemonSet" or "ReplicaSet")
        or ("batch/v1", "Job")
        or ("v1", "Pod" or "Service")
        or ("networking.k8s.io/v1", "Ingress");

    /// <summary>The request of <c>hive why</c> for one object.</summary>
    public static string QuestionAbout(string space, string group, string resource, string name) =>
        $"/hive/v1/why?namespace={Uri.EscapeDataString(space)}&group={group}&resource={resource}&name={Uri.EscapeDataString(name)}";

    /// <summary>Looks until the verdict is final. Returns the states that have ended the wait, or none if all is well.</summary>
    public async Task<IReadOnlyList<RolloutState>> AwaitAsync(WaitTarget[] targets, WaitVerdict verdict)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var states = new List<RolloutState>();
            foreach (var together in targets.GroupBy(target => target.Namespace)) states.AddRange(await LookAsync([.. together]));

            // A Service without a text of its own is only as ready as the workloads behind it.
            bool isWell = states.All(state => state.Stage == RolloutStage.Done);
            foreach (RolloutState state in states.Where(one => isWell || one.Text.Length > 0)) Show(state);

            verdict.Observe(states, TimeProvider.System.GetElapsedTime(start));
            if (verdict.IsSettled || verdict.Failures.Count > 0) return verdict.Failures;
            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>Reports a state if it differs from the last one that was shown.</summary>
    public void Show(RolloutState state)
    {
        bool isNew = _shown.GetValueOrDefault(state.Target, "") != state.Text;
        if (isNew) reporter.Say($"{state.Target}: {(state.Text.Length > 0 ? state.Text : "is ready")}");
        _shown[state.Target] = state.Text;
    }

    /// <summary>Returns a state for each target, and for each Service that leads to their pods.</summary>
    /// <param name="targets">All are in one namespace.</param>
    public async Task<List<RolloutState>> LookAsync(IReadOnlyList<WaitTarget> targets)
    {
        try
        {
            List<HiveObject> objects = await ReadAsync(targets);
            List<RolloutState> states = [.. targets.Select(new RolloutRules(objects, goal == WaitGoal.Started).Judge)];
            // Until the rollout has ended, a diagnosis may be about the version that it replaces.
            bool isRolledOut = states.All(state => state.Stage == RolloutStage.Done);
            return goal == WaitGoal.Serving && isRolledOut ? await ExamineAsync(states, objects) : states;
        }
        catch (RefusalException refusal) when (refusal.IsPassing)
        {
            return [.. targets.Select(target => new RolloutState(target, RolloutStage.Underway, "no queen tells its state"))];
        }
    }

    public async Task<JsonObject[]> DiagnoseAsync(WaitTarget target)
    {
        bool isBuiltIn = KindCatalog.BuiltIn.TryFindKind(target.ApiVersion, target.Kind, out KindDefinition? kind);
        (string group, string plural) = isBuiltIn ? (kind!.Group, kind.Plural) : (GatewayApi.Group, GatewayRollout.PluralOf(target)!);
        string question = QuestionAbout(target.Namespace, group, plural, target.Name);
        JsonObject report = RefusalException.Demand(await client.GetAsync(question, cancellation));
        return [.. (report["diagnoses"] as JsonArray ?? []).OfType<JsonObject>()];
    }

    private async Task<List<RolloutState>> ExamineAsync(List<RolloutState> states, List<HiveObject> objects)
    {
        Pod[] pods = [.. states.SelectMany(state => state.Pods)];
        bool LeadsToPods(Service service) =>
            !service.Spec.Selector.IsEmpty && pods.Any(pod => LabelQuery.OfPairs(service.Spec.Selector).Matches(pod.Metadata.Labels));
        Service[] services = [.. objects.OfType<Service>()];
        IEnumerable<RolloutState> further = services.Where(LeadsToPods)
            .Select(one => new RolloutState(WaitTarget.Of(one), RolloutStage.Done, ""));
        Pod[] serving = [.. objects.OfType<Pod>().Where(RolloutRules.IsServing)];

        var examined = new List<RolloutState>();
        foreach (RolloutState state in states.UnionBy(further, one => one.Target))
        {
            examined.Add(await ExamineAsync(state, services.FirstOrDefault(one => WaitTarget.Of(one) == state.Target), serving));
        }
        if (examined.Any(state => state.Stage != RolloutStage.Done)) return examined;
        List<RolloutState> broken = await Fronts.FindBrokenAsync(pods, serving, services);
        return [.. broken.UnionBy(examined, state => state.Target)];
    }

    private async Task<RolloutState> ExamineAsync(RolloutState state, Service? service, Pod[] pods)
    {
        JsonObject? failure = (await DiagnoseAsync(state.Target)).FirstOrDefault(one => $"{one["severity"]}" != "warning");
        if (failure is not null)
        {
            bool passesByItself = $"{failure["rule"]}" == "certificate-waits";
            return state with { Stage = passesByItself ? RolloutStage.Underway : RolloutStage.Hindered, Text = $"{failure["summary"]}" };
        }
        string? closed = service is null ? null : await _ports.FindClosedAsync(service, pods);
        return closed is null ? state : state with { Stage = RolloutStage.Underway, Text = closed };
    }

    /// <summary>Reads owners before what they own, so that no pod is older than the status that it is compared with.</summary>
    private async Task<List<HiveObject>> ReadAsync(IReadOnlyList<WaitTarget> targets)
    {
        var reader = new ObjectReader(client, targets[0].Namespace, cancellation);
        var objects = new List<HiveObject>();
        bool Has(string kind) => targets.Any(target => target.Kind == kind);

        if (Has("Deployment")) objects.AddRange(await reader.ListAsync<Deployment>());
        if (Has("Deployment") || Has("ReplicaSet")) objects.AddRange(await reader.ListAsync<ReplicaSet>());
        if (Has("StatefulSet")) objects.AddRange(await reader.ListAsync<StatefulSet>());
        if (Has("DaemonSet")) objects.AddRange(await reader.ListAsync<DaemonSet>());
        if (Has("DaemonSet")) objects.AddRange(await reader.ListAsync<ControllerRevision>());
        if (Has("Job")) objects.AddRange(await reader.ListAsync<Job>());
        if (Has("Ingress")) objects.AddRange(await reader.ListAsync<Ingress>());
        foreach (WaitTarget kind in targets.DistinctBy(target => (target.ApiVersion, target.Kind)))
        {
            if (GatewayRollout.PluralOf(kind) is not { } plural) continue;
            string path = $"/apis/{kind.ApiVersion}/namespaces/{kind.Namespace}/{plural}";
            JsonArray items = RefusalException.Demand(await client.GetAsync(path, cancellation))["items"] as JsonArray ?? [];
            objects.AddRange(items.Select(item => HiveJson.Read<CustomObject>(HiveJson.WriteNode(item!)).Value).OfType<CustomObject>());
        }
        objects.AddRange(await reader.ListAsync<Service>());
        objects.AddRange(await reader.ListAsync<Pod>());
        return objects;
    }
}
