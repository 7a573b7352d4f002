using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Status;

/// <summary>
/// Computes the status that the API should show from the observed and remembered state. Times
/// change only with a transition, so an unchanged state always gives the same status. The phase
/// never goes back, and the restart count never decreases.
/// </summary>
internal static class StatusRules
{
    private static readonly string[] OwnConditions =
        [PodConditionType.PodReadyToStartContainers, PodConditionType.Initialized, PodConditionType.Ready,
            PodConditionType.ContainersReady, PodConditionType.PodScheduled,
        PodConditionType.PodResizePending, PodConditionType.PodResizeInProgress, PodConditionType.AllContainersRestarting];

    public static PodStatus Compute(PlanningContext context)
    {
        Pod pod = context.Desired!.Pod;
        PodStatus before = pod.Status;
        bool initialized = IsInitialized(context);
        var inits = new List<ContainerStatus>();
        foreach (Container container in pod.Spec.InitContainers) inits.Add(ContainerStatuses.Of(context, container, isInit: true));
        var proper = new List<ContainerStatus>();
        long generation = pod.Metadata.Generation;
        foreach (Container container in pod.Spec.Containers)
        {
            ContainerStatus? kept = ImageChange.KeptStatus(context, container);
            if (kept is not null) generation = before.ObservedGeneration;
            proper.Add(kept ?? ContainerStatuses.Of(context, container, isInit: false));
        }
        string phase = PhaseRules.Next(before.Phase, PhaseOf(context, initialized));
        AddressPair addresses = AddressesOf(context, before);
        IEnumerable<ContainerStatus> sidecars = inits.Where((_, at) => RestartRule.IsSidecar(pod.Spec.InitContainers[at]));
        if (context.Is(DroneMutant.SidecarsDoNotCountForReadiness)) sidecars = [];
        List<PodCondition> conditions = Conditions(context, before, phase, initialized, [.. sidecars, .. proper], generation);
        ResourceRequirements? resources = ResourceStatuses.OfPod(context);
        return before with
        {
            ObservedGeneration = generation,
            Phase = phase,
            Reason = context.Record.Terminal?.Reason ?? "",
            Message = context.Record.Terminal?.Message ?? "",
            HostIP = context.Node.HostAddress.Primary,
            HostIPs = [.. context.Node.HostAddress.All.Select(address => new HostIP { Ip = address })],
            PodIP = addresses.Primary,
            PodIPs = [.. addresses.All.Select(address => new PodIP { Ip = address })],
            StartTime = before.StartTime ?? Wall.ToTime(context.Now.Wall),
            InitContainerStatuses = inits,
            ContainerStatuses = proper,
            EphemeralContainerStatuses = [.. EphemeralRules.Of(pod)
                .Select(container => ContainerStatuses.Of(context, container, isInit: false) with { Ready = false, Started = null })],
            Resources = resources,
            AllocatedResources = resources?.Requests ?? OrdinalMap<Quantity>.Empty,
            QosClass = before.QosClass.Length > 0 ? before.QosClass : PodQos.Of(pod.Spec),
            Conditions = DisruptionRules.WithCondition(context, conditions, Wall.ToTime(context.Now.Wall)),
        };
    }

    /// <summary>True for conditions that only the drone writes.</summary>
    public static bool IsOwn(string type) => Array.IndexOf(OwnConditions, type) >= 0;

    private static bool IsInitialized(PlanningContext context) =>
        context.Desired!.Pod.Spec.InitContainers.Count == 0 || context.Record.InitializedIn >= 0
            || context.Record.Terminal is { Phase: PodPhase.Succeeded }
            || context.Desired.Pod.Spec.Containers.Any(container => context.RecordOf(container.Name).RunsAgain);

    private static AddressPair AddressesOf(PlanningContext context, PodStatus before)
    {
        if (context.Desired!.Pod.Spec.HostNetwork) return context.Node.HostAddress;
        if (context.Observed.Sandbox is { Address: not null } sandbox) return sandbox.Addresses;
        return new AddressPair(before.PodIP, before.PodIPs.Count > 1 ? before.PodIPs[1].Ip : "");
    }

    private static string PhaseOf(PlanningContext context, bool initialized)
    {
        // The API shows the final phase only after no process of the pod runs any more.
        if (context.Record.Terminal is { } terminal)
        {
            if (context.Record.Stage >= PodStage.Stopped) return terminal.Phase;
            return context.Record.Containers.Keys.Any(name => HasBegun(context, name)) ? PodPhase.Running : PodPhase.Pending;
        }
        // A finalizer can keep a deleted pod until a controller has seen how it ended. Jobs count their pods this way.
        if (context.Desired!.Deleting && context.Record.Stage >= PodStage.Stopped)
        {
            return context.Desired.Pod.Spec.Containers.All(container => EndRule.HasFinished(context, container))
                ? PodPhase.Succeeded
                : PodPhase.Failed;
        }
        if (!initialized) return PodPhase.Pending;
        foreach (Container container in context.Desired!.Pod.Spec.Containers)
        {
            if (!HasBegun(context, container.Name)) return PodPhase.Pending;
        }
        return PodPhase.Running;
    }

    /// <summary>
    /// Uses the observed state, not the result of the start order. A user who sees that a pod runs
    /// may ask for its log.
    /// </summary>
    private static bool HasBegun(PlanningContext context, string container)
    {
        ContainerRecord record = context.RecordOf(container);
        return record.Settled >= 0 || context.Observed.Find(container, record.Attempt) is { Phase: not ContainerPhase.Created };
    }

    private static List<PodCondition> Conditions(
        PlanningContext context, PodStatus before, string phase, bool initialized, List<ContainerStatus> serving, long generation)
    {
        Pod pod = context.Desired!.Pod;
        var conditions = new List<PodCondition>();
        bool ended = PodStatuses.IsFinal(phase);
        string unready = string.Join(" ", serving.Where(c => !c.Ready).Select(c => c.Name));
        string incomplete = string.Join(" ", pod.Spec.InitContainers.Where(c => !InitDone(context, c)).Select(c => c.Name));
        bool containersReady = !ended && unready.Length == 0;
        string closedGates = string.Join(", ", pod.Spec.ReadinessGates.Select(gate => GateProblem(before, gate)).OfType<string>());
        bool gates = closedGates.Length == 0;
        bool stopping = ReadinessRules.StopsByItself(context);
        Add(PodConditionType.PodReadyToStartContainers, context.Observed.Sandbox is { Running: true } && !ended, "", "");
        Add(PodConditionType.Initialized, initialized,
            phase == PodPhase.Succeeded ? "PodCompleted" : initialized ? "" : "ContainersNotInitialized",
            initialized ? "" : $"containers with incomplete status: [{incomplete}]");
        string why = phase == PodPhase.Succeeded ? "PodCompleted" : phase == PodPhase.Failed ? "PodFailed" : "ContainersNotReady";
        string what = ended ? "" : $"containers with unready status: [{unready}]";
        bool ready = containersReady && gates && !stopping;
        Add(PodConditionType.Ready, ready, ready ? "" : containersReady && !gates ? "ReadinessGatesNotReady" : why,
            containersReady ? closedGates : what);
        Add(PodConditionType.ContainersReady, containersReady, containersReady ? "" : why, containersReady ? "" : what);
        Add(PodConditionType.PodScheduled, true, "", "");
        if (ResizeRules.Condition(context) is { } resize) Add(resize.Type, true, resize.Reason, resize.Message);
        if (context.Record is { RestartsAll: true, Stage: < PodStage.Stopping })
        {
            Add(PodConditionType.AllContainersRestarting, true, "RestartAllContainersStarted", "container exited with restart policy rule");
        }
        else if (PodRestart.IsPossible(pod))
        {
            Add(PodConditionType.AllContainersRestarting, false, ended ? why : "", "");
        }
        foreach (PodCondition foreign in before.Conditions)
        {
            if (!IsOwn(foreign.Type)) conditions.Add(foreign);
        }
        return conditions;

        void Add(string type, bool value, string reason, string message)
        {
            string status = value ? "True" : "False";
            PodCondition? old = before.Conditions.FirstOrDefault(c => c.Type == type);
            Time? since = old is not null && old.Status == status && old.LastTransitionTime is { } known
                ? known
                : Wall.ToTime(context.Now.Wall);
            conditions.Add(new PodCondition
            {
                Type = type,
                Status = status,
                Reason = reason,
                Message = message,
                LastTransitionTime = since,
                ObservedGeneration = generation,
            });
        }
    }

    /// <summary>Says in a kubelet's words why a readiness gate is closed. Returns null if it is open.</summary>
    private static string? GateProblem(PodStatus status, PodReadinessGate gate) => status.Conditions.Find(gate.ConditionType)?.Status switch
    {
        ConditionStatus.True => null,
        null => $"corresponding condition of pod readiness gate \"{gate.ConditionType}\" does not exist.",
        var other => $"the status of pod readiness gate \"{gate.ConditionType}\" is not \"True\", but {other}",
    };

    private static bool InitDone(PlanningContext context, Container container) =>
        RestartRule.IsSidecar(container)
            ? ReadinessRules.HasStarted(context, container)
            : EndRule.HasFinished(context, container);
}

/// <summary>Defines the allowed order of phases.</summary>
public static class PhaseRules
{
    /// <summary>Pending, Running, then Succeeded or Failed, which are final.</summary>
    public static string Next(string before, string now)
    {
        if (PodStatuses.IsFinal(before)) return before;
        return before == PodPhase.Running && now == PodPhase.Pending ? PodPhase.Running : now;
    }
}
