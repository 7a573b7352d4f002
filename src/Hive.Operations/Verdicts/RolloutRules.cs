namespace Hive.Operations.Verdicts;

/// <summary>Judges objects at one moment. Only pods of the wanted version count, for good and for bad.</summary>
/// <param name="objects">Those of <see cref="RolloutQuestion.ListInputs"/>.</param>
public sealed class RolloutRules(IReadOnlyList<HiveObject> objects, WaitGoal goal = WaitGoal.Ready)
{
    private const string RevisionAnnotation = "deployment.kubernetes.io/revision", RevisionLabel = "controller-revision-hash";

    private readonly ILookup<(string Kind, string Namespace, string Name), HiveObject> _byName =
        objects.ToLookup(one => (one.Kind, one.Namespace, one.Name));

    private readonly ILookup<(string Namespace, string Uid), HiveObject> _byOwner = objects
        .SelectMany(one => one.Metadata.OwnerReferences.Select(owner => (Owner: (one.Namespace, owner.Uid), Value: one)))
        .ToLookup(pair => pair.Owner, pair => pair.Value);

    private bool NeedsOnlyStart => goal == WaitGoal.Started;

    /// <summary>Judges the targets. Without targets, it judges all workloads.</summary>
    public List<RolloutState> JudgeAll(IReadOnlyList<WaitTarget> targets)
    {
        IEnumerable<HiveObject> workloads = objects.Where(one => WaitTarget.Workloads.Contains((one.ApiVersion, one.Kind)));
        IEnumerable<WaitTarget> judged = targets.Count > 0 ? targets : workloads.Select(WaitTarget.Of);
        return [.. judged.Select(Judge)];
    }

    /// <summary>Until the rollout has ended, a diagnosis may be about the version that it replaces.</summary>
    public bool NeedsDiagnoses(IEnumerable<RolloutState> states) =>
        goal == WaitGoal.Serving && states.All(state => state.Stage == RolloutStage.Done);

    /// <summary>Adds a state for each other Service that leads to the pods of these states.</summary>
    public List<RolloutState> WithServices(IReadOnlyList<RolloutState> states)
    {
        Pod[] pods = [.. states.SelectMany(FindPods)];
        bool LeadsToPods(Service service)
        {
            var selector = LabelQuery.OfPairs(service.Spec.Selector);
            return !service.Spec.Selector.IsEmpty && pods.Any(pod => selector.Matches(pod.Metadata.Labels));
        }

        IEnumerable<RolloutState> further = objects.OfType<Service>().Where(LeadsToPods).Select(one => State(one, RolloutStage.Done, ""));
        return [.. states.UnionBy(further, state => state.Target)];
    }

    public HiveObject? Find(WaitTarget target) => _byName[(target.Kind, target.Namespace, target.Name)].FirstOrDefault();

    public RolloutState Judge(WaitTarget target)
    {
        HiveObject? value = Find(target);
        if (value is null or { Metadata.DeletionTimestamp: not null }) return new(target, RolloutStage.Failed, "is deleted");
        RolloutState state = value switch
        {
            Deployment one => AwaitAvailable(OfDeployment(one), one.Spec.MinReadySeconds, one.Status.AvailableReplicas),
            StatefulSet set => AwaitAvailable(OfStatefulSet(set), set.Spec.MinReadySeconds, set.Status.AvailableReplicas),
            DaemonSet set => AwaitAvailable(OfDaemonSet(set), set.Spec.MinReadySeconds, set.Status.NumberAvailable),
            ReplicaSet set => OfPods(set, set.Spec.Replicas ?? 1, PodsOf(set), old: 0),
            Job job => OfJob(job),
            Pod { Status.Phase: PodPhase.Succeeded } => State(value, RolloutStage.Done, "has completed"),
            Pod { Status.Phase: PodPhase.Failed } => State(value, RolloutStage.Failed, "has failed"),
            Pod pod => OfPods(pod, 1, [pod], old: 0),
            Service service => OfService(service),
            Ingress ingress => OfIngress(ingress),
            CustomObject custom => GatewayRollout.Judge(custom),
            _ => throw Invariant.Fail($"no rule for {target}"),
        };
        bool isEnough = NeedsOnlyStart && FindPods(state).Any(HasStarted);
        if (isEnough) state = State(value, RolloutStage.Done, "has started");
        return state with { Target = target, Version = WorkloadVersion.Of(value, Owned<ReplicaSet>(value)) };
    }

    internal static IEnumerable<ContainerStatus> ContainersOf(Pod pod) =>
        pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses);

    private static RolloutState State(HiveObject value, RolloutStage stage, string text) => new(WaitTarget.Of(value), stage, text);

    private static RolloutState Unseen(HiveObject value) => State(value, RolloutStage.Underway, "waits for its controller");

    private static RolloutState AwaitAvailable(RolloutState state, int minReadySeconds, int available)
    {
        bool isTooYoung = state.Stage == RolloutStage.Done && minReadySeconds > 0 && available < state.Pods.Count;
        return isTooYoung ? state with { Stage = RolloutStage.Underway, Text = $"{state.Text}, but not for minReadySeconds yet" } : state;
    }

    /// <summary>The wait goes on, because a script may delete the old pods beside it.</summary>
    private static RolloutState NameStrategy(RolloutState state, string strategy, int old) => strategy == "OnDelete" && old > 0
        ? state with { Text = $"{state.Text}. Its update strategy is OnDelete, so delete the old pods" }
        : state;

    private RolloutState OfDeployment(Deployment deployment)
    {
        DeploymentStatus status = deployment.Status;
        if (status.ObservedGeneration < deployment.Metadata.Generation) return Unseen(deployment);
        ReplicaSet[] sets = [.. Owned<ReplicaSet>(deployment)];
        string? revision = deployment.Metadata.Annotations.Get(RevisionAnnotation);
        // Until the old pods of a Recreate are gone, the annotation still names their revision.
        bool IsWanted(ReplicaSet set) => status.UpdatedReplicas > 0 && set.Metadata.Annotations.Get(RevisionAnnotation) == revision;
        Pod[] current = [.. sets.Where(IsWanted).SelectMany(PodsOf)];
        int wanted = deployment.Spec.Replicas ?? 1;
        ReplicaSet? present = sets.FirstOrDefault(set => set.Metadata.Annotations.Get(RevisionAnnotation) == revision);
        if (OfEndedProgram(deployment, present) is { } ended) return ended;
        bool isFirstStart = wanted > 0 && status.Replicas == 0;
        RolloutState state = OfPods(deployment, wanted, current, old: isFirstStart ? 0 : sets.Sum(CountRunning) - current.Length);
        if (state.Stage != RolloutStage.Underway) return state;
        if (deployment.Spec.Paused) return state with { Stage = RolloutStage.Hindered, Text = "is paused" };

        DeploymentCondition? stuck = status.Conditions.FirstOrDefault(one => one is { Type: "ReplicaFailure", Status: "True" });
        return stuck is null ? state : state with { Stage = RolloutStage.Hindered, Text = stuck.Message };
    }

    /// <summary>Returns null unless the present version has ended with 0, and stays ended.</summary>
    private RolloutState? OfEndedProgram(Deployment deployment, ReplicaSet? present)
    {
        bool isScaledDown = deployment.Spec.Replicas == 0;
        Pod[] pods = present is null ? [] : [.. Owned<Pod>(present)];
        bool hasEnded = pods.Any(isScaledDown ? RestartOnFailure.HasCompleted : RestartOnFailure.HoldsReplica);
        if (!hasEnded) return null;
        if (NeedsOnlyStart) return State(deployment, RolloutStage.Done, "has started");
        if (RestartOnFailure.IsServer(deployment.Spec.Template.Spec))
        {
            const string Text = "has ended with 0, though it has ports or a health check. If it is meant to end, make it a Job";
            return State(deployment, RolloutStage.Failed, Text);
        }
        return isScaledDown ? State(deployment, RolloutStage.Done, "has completed") : null;
    }

    private RolloutState OfStatefulSet(StatefulSet set)
    {
        if (set.Status.ObservedGeneration < set.Metadata.Generation) return Unseen(set);
        int firstUpdated = (set.Spec.Ordinals?.Start ?? 0) + (set.Spec.UpdateStrategy.RollingUpdate?.Partition ?? 0);
        bool IsKept(Pod pod) => int.TryParse(pod.Name.Split('-')[^1], out int ordinal) && ordinal < firstUpdated;
        Pod[] current = [.. PodsOf(set).Where(pod => IsKept(pod) || pod.Metadata.Labels.Get(RevisionLabel) == set.Status.UpdateRevision)];
        int old = CountRunning(set) - current.Length;
        return NameStrategy(OfPods(set, set.Spec.Replicas ?? 1, current, old), set.Spec.UpdateStrategy.Type, old);
    }

    private RolloutState OfDaemonSet(DaemonSet set)
    {
        if (set.Status.ObservedGeneration < set.Metadata.Generation) return Unseen(set);
        if (set.Status.DesiredNumberScheduled == 0) return State(set, RolloutStage.Hindered, "no node suits it");
        string? revision = Owned<ControllerRevision>(set).MaxBy(one => one.Revision)?.Metadata.Labels.Get(RevisionLabel);
        Pod[] current = [.. PodsOf(set).Where(pod => pod.Metadata.Labels.Get(RevisionLabel) == revision)];
        int old = CountRunning(set) - current.Length;
        return NameStrategy(OfPods(set, set.Status.DesiredNumberScheduled, current, old), set.Spec.UpdateStrategy.Type, old);
    }

    private RolloutState OfJob(Job job)
    {
        bool Has(string type) => job.Status.Conditions.Any(one => one.Type == type && one.Status == ConditionStatus.True);
        if (Has("Complete")) return State(job, RolloutStage.Done, "has completed");
        if (Has("Failed")) return State(job, RolloutStage.Failed, "has failed");
        return Unfinished(job, "has not completed yet", PodsOf(job));
    }

    private RolloutState OfService(Service service)
    {
        if (service.Spec.Type == ServiceType.LoadBalancer)
        {
            Condition? pending = service.Status.Conditions.FirstOrDefault(one => one is { Type: "LoadBalancerPending", Status: "True" });
            if (pending is not null) return State(service, RolloutStage.Hindered, pending.Message);
            if (service.Status.LoadBalancer.Ingress.Count == 0) return State(service, RolloutStage.Underway, "has no address yet");
        }
        var selector = LabelQuery.OfPairs(service.Spec.Selector);
        bool HasPods(HiveObject one) => WorkloadPods.TemplateOf(one) is { } made && selector.Matches(made.Metadata.Labels);
        if (!service.Spec.Selector.IsEmpty && !objects.Any(HasPods)) return State(service, RolloutStage.Hindered, "selects no pod");
        Pod[] pods = [.. objects.OfType<Pod>().Where(pod => !service.Spec.Selector.IsEmpty && HasPods(pod) && !PodStatuses.HasEnded(pod))];
        bool needsPod = service.Spec.ClusterIP != "None" && !LastingAddress.HasAllPorts(service);
        if (needsPod && pods.Length > 0 && !pods.Any(PodStatuses.IsReady)) return State(service, RolloutStage.Underway, "has no ready pod");
        if (service.Status.LoadBalancer.Ingress is not [var first, ..]) return State(service, RolloutStage.Done, "");
        string ports = string.Join(", ", service.Spec.Ports.Select(port => port.Port).Distinct());
        return State(service, RolloutStage.Done, $"has the address {first.Ip}{first.Hostname}, port {ports}");
    }

    private static RolloutState OfIngress(Ingress ingress) => ingress.Status.LoadBalancer.Ingress is [var first, ..]
        ? State(ingress, RolloutStage.Done, $"has the address {first.Ip}{first.Hostname}")
        : State(ingress, RolloutStage.Underway, "has no address yet");

    private static RolloutState OfPods(HiveObject owner, int wanted, Pod[] current, int old)
    {
        int ready = current.Count(PodStatuses.IsReady);
        string text = $"{ready} of {wanted} ready" + (old > 0 ? $", {old} old left" : "");
        bool isDone = ready >= wanted && old == 0;
        if (!isDone) return Unfinished(owner, text, current);
        return State(owner, RolloutStage.Done, text) with { Pods = [.. current.Select(PodRun.Of)] };
    }

    private static RolloutState Unfinished(HiveObject owner, string text, Pod[] pods)
    {
        string? obstacle = pods.Select(ObstacleOf).FirstOrDefault(found => found is not null);
        RolloutState state = obstacle is null
            ? State(owner, RolloutStage.Underway, text)
            : State(owner, RolloutStage.Hindered, $"{text} ({obstacle})");
        return state with { Pods = [.. pods.Select(PodRun.Of)] };
    }

    private static string? ObstacleOf(Pod pod) => ContainersOf(pod)
        .Select(container => container.State.Waiting?.Reason)
        .Concat(pod.Status.Conditions.Select(one => one.Reason).Where(reason => reason == "Unschedulable"))
        .FirstOrDefault(reason => reason is not (null or "" or "ContainerCreating" or "PodInitializing"));

    private static bool HasStarted(Pod pod) =>
        pod.Status.ContainerStatuses.Any(one => one.State.Waiting is null || one.LastState.Terminated is not null);

    private IEnumerable<Pod> FindPods(RolloutState state) =>
        state.Pods.SelectMany(pod => _byName[(nameof(Pod), state.Target.Namespace, pod.Name)]).OfType<Pod>();

    private IEnumerable<T> Owned<T>(HiveObject owner) where T : HiveObject => _byOwner[(owner.Namespace, owner.Metadata.Uid)].OfType<T>();

    private Pod[] PodsOf(HiveObject owner) => [.. Owned<Pod>(owner).Where(PodStatuses.IsActive)];

    /// <summary>A deleted pod counts only while it is ready. One on a lost node would stay for long.</summary>
    private int CountRunning(HiveObject owner) =>
        Owned<Pod>(owner).Count(pod => !PodStatuses.HasEnded(pod) && (pod.Metadata.DeletionTimestamp is null || PodStatuses.IsReady(pod)));

    public static bool IsServing(Pod pod) => pod.Metadata.DeletionTimestamp is null && PodStatuses.IsReady(pod);
}
