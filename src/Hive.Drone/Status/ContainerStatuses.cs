using Hive.Drone.Pods;
using Hive.Objects;
using MessageParts = Hive.Objects.Contracts.MessageParts;

namespace Hive.Drone.Status;

/// <summary>Creates the status of one container: what runs, why it waits, or how it ended.</summary>
internal static class ContainerStatuses
{
    public static ContainerStatus Of(PlanningContext context, Container container, bool isInit)
    {
        ContainerRecord record = context.RecordOf(container.Name);
        ObservedContainer? current = context.Observed.Find(container.Name, record.Attempt);
        ObservedContainer? previous = context.Observed.Find(container.Name, record.Attempt - 1);
        // After a restore on a new machine, only the API knows how the containers of a finished pod have ended.
        bool hasEndedElsewhere = current is null && record.LastExit is null
            && PodStatuses.HasEnded(context.Desired!.Pod);
        if (hasEndedElsewhere && Shown(context, container.Name) is { State.Terminated: not null } known) return known;
        if (FindFinal(context, current) is { } final) return final;
        // A container that has just ended is shown as running until its end is processed, with exit code and termination
        // message.
        bool running = current is { Phase: ContainerPhase.Running } or { Phase: ContainerPhase.Exited, StartedAt: not null }
            && !record.IsDown;
        ContainerState state =
            running ? new ContainerState { Running = new ContainerStateRunning { StartedAt = Wall.ToTime(current!.StartedAt) } }
                : StateOfDown(context, container, record, isInit);
        ContainerState last = state.Waiting is not null && record.Attempt >= 0 && record.LastExit is { } exit ? Terminated(context, exit)
            : running && record.LastExit is { } earlier ? Terminated(context, earlier)
            : new ContainerState();
        // When clients see a higher restart count, they expect that the container is running again.
        bool hasBegun = record.IsDown || current is { Phase: not ContainerPhase.Created };
        // The ids appear together with the first start, as in Kubernetes. So the steps before it cost no writes of their own.
        ObservedContainer? shown = hasBegun ? current ?? previous : previous;
        string runtimeId = shown?.RuntimeId ?? record.LastExit?.RuntimeId ?? "";
        bool done = isInit && !RestartRule.IsSidecar(container) && EndRule.HasFinished(context, container);
        bool staysEnded = state.Terminated is not null || context.Is(DroneMutant.WaitingInitContainerIsReady);
        // Always shown, even if the container has none: after a resize, a restarted drone reads here what the container had before.
        ResourceRequirements? granted = IsResizable(context.Desired!.Pod, container) ? ResizeRules.Granted(context, container) : null;
        return new ContainerStatus
        {
            Name = container.Name,
            Resources = granted,
            AllocatedResources = granted?.Requests ?? OrdinalMap<Quantity>.Empty,
            AllocatedResourcesStatus = isInit ? [] : DevicesOf(context, container.Name),
            State = state,
            LastState = last,
            Ready = (done && staysEnded) || ReadinessRules.IsReady(context, container),
            Started = isInit && !RestartRule.IsSidecar(container) ? running : ReadinessRules.HasStarted(context, container),
            RestartCount = Math.Max(ShownRestarts(context, container.Name), hasBegun ? record.Attempt : record.Attempt - 1),
            VolumeMounts = runtimeId.Length == 0 ? [] : MountsOf(context, container),
            Image = container.Image,
            ImageID = runtimeId.Length == 0 ? "" : ImageOf(context, container.Name, shown),
            ContainerID = runtimeId.Length == 0 ? "" : $"{context.Node.RuntimeName}://{runtimeId}",
        };
    }

    /// <summary>
    /// Finds the status that the API shows for a finished pod's container. It stands, because the
    /// termination message and the cgroup may be gone. Returns null if there is none.
    /// </summary>
    private static ContainerStatus? FindFinal(PlanningContext context, ObservedContainer? current)
    {
        if (!context.Memory.IsEndShown || current is not { Phase: ContainerPhase.Exited }) return null;
        ContainerStatus? shown = Shown(context, current.Name);
        if (shown?.State.Terminated?.ContainerID != $"{context.Node.RuntimeName}://{current.RuntimeId}") return null;

        // A failed start can be reported before the engine has named the image's digest.
        return current.ImageDigest.Length > 0 ? shown with { ImageID = current.ImageDigest } : shown;
    }

    /// <summary>As with a kubelet, a pulled image is named by its repository and digest. Any other has the runtime's id.</summary>
    /// <param name="seen">Null if the runtime no longer has the container.</param>
    private static string ImageOf(PlanningContext context, string container, ObservedContainer? seen)
    {
        if (seen?.ImageDigest is { Length: > 0 } digest) return digest;
        if (seen is null && Shown(context, container)?.ImageID is { Length: > 0 } before) return before;
        string id = seen?.ImageId is { Length: > 0 } known ? known : context.MemoryOf(container).ImageId ?? "";
        return id.Length == 0 ? "" : $"{context.Node.RuntimeName}://{id}";
    }

    private static IReadOnlyList<ResourceStatus> DevicesOf(PlanningContext context, string container) =>
        ResourceStatuses.OfDevices(context, container) ?? Shown(context, container)?.AllocatedResourcesStatus ?? [];

    private static VolumeMountStatus[] MountsOf(PlanningContext context, Container container)
    {
        bool isRecursive = context.MemoryOf(container.Name).HasRecursiveMounts
            ?? Shown(context, container.Name)?.VolumeMounts.Any(mount => mount.RecursiveReadOnly == RecursiveReadOnlyMode.Enabled) == true;
        return [.. container.VolumeMounts.Select(mount => new VolumeMountStatus
        {
            Name = mount.Name,
            MountPath = mount.MountPath,
            ReadOnly = mount.ReadOnly,
            RecursiveReadOnly = !mount.ReadOnly ? null
                : isRecursive && mount.RecursiveReadOnly is not (null or RecursiveReadOnlyMode.Disabled) ? RecursiveReadOnlyMode.Enabled
                : RecursiveReadOnlyMode.Disabled,
        })];
    }

    /// <summary>As in Kubernetes, other init containers and ephemeral ones do not show their resources.</summary>
    private static bool IsResizable(Pod pod, Container container) =>
        RestartRule.IsSidecar(container) || pod.Spec.Containers.Any(main => main.Name == container.Name);

    /// <summary>
    /// The restart count in the API. It must not decrease if a container cannot be observed for a
    /// moment.
    /// </summary>
    private static int ShownRestarts(PlanningContext context, string container) => Shown(context, container)?.RestartCount ?? 0;

    private static ContainerStatus? Shown(PlanningContext context, string container)
    {
        PodStatus shown = context.Desired!.Pod.Status;
        return shown.InitContainerStatuses.Concat(shown.ContainerStatuses).Concat(shown.EphemeralContainerStatuses)
            .FirstOrDefault(status => status.Name == container);
    }

    private static ContainerState StateOfDown(PlanningContext context, Container container, ContainerRecord record, bool isInit)
    {
        ContainerMemory memory = context.MemoryOf(container.Name);
        Pod pod = context.Desired!.Pod;
        bool ended = record.Attempt >= 0 && record.IsDown && record.LastExit is not null;
        bool final = context.Record.Terminal is not null || context.Record.Stage >= PodStage.Stopping;
        if (ended)
        {
            bool again = !final && (isInit && !RestartRule.IsSidecar(container)
                ? RestartRule.InitRestarts(pod, container, record)
                : RestartRule.Restarts(pod, container, record));
            if (!again) return Terminated(context, record.LastExit!);
            if (record.NotBefore is { } until && context.Now.Host < until)
            {
                TimeSpan pause = BackOff.Restart(record.FailureLevel - 1);
                return Waiting("CrashLoopBackOff",
                    $"back-off {Text(pause)} restarting failed container={container.Name} pod={context.Desired.Name}_{context.Desired.Namespace}({context.Desired.Uid})");
            }
        }
        if (memory.WaitingReason.Length > 0)
        {
            bool pulling = context.IsOutstanding(Resources.Image(container.Name));
            if (memory.WaitingReason != ImageReasons.Pull || pulling || !ImageRules.BacksOff(context, memory))
            {
                return Waiting(memory.WaitingReason, memory.WaitingMessage);
            }
            return Waiting(ImageReasons.BackOff,
                $"Back-off pulling image \"{container.Image}\": {MessageParts.LastPull(memory.WaitingReason)}{memory.WaitingMessage}");
        }
        if (ended && memory.ImageId is null && !context.IsOutstanding(Resources.Container(container.Name)))
        {
            return Terminated(context, record.LastExit!);
        }
        foreach ((string name, VolumeMemory volume) in context.Memory.Volumes)
        {
            if (volume.ImageReason.Length > 0) return Waiting(volume.ImageReason, MessageParts.VolumeImage(name) + volume.Problem);
        }
        return Waiting(pod.Spec.InitContainers.Count > 0 ? "PodInitializing" : "ContainerCreating", "");
    }

    private static ContainerState Waiting(string reason, string message) => new()
    {
        Waiting = new ContainerStateWaiting { Reason = reason, Message = message },
    };

    private static ContainerState Terminated(PlanningContext context, ExitRecord exit) => new()
    {
        Terminated = new ContainerStateTerminated
        {
            ExitCode = exit.Code,
            Signal = exit.Signal,
            Reason = exit.Reason,
            Message = exit.Message,
            StartedAt = Wall.ToTime(exit.StartedAt),
            FinishedAt = Wall.ToTime(exit.FinishedAt),
            ContainerID = exit.RuntimeId.Length == 0 ? "" : $"{context.Node.RuntimeName}://{exit.RuntimeId}",
        },
    };

    private static string Text(TimeSpan pause) =>
        pause.TotalSeconds >= 60 ? $"{(int)pause.TotalMinutes}m{pause.Seconds}s" : $"{(int)pause.TotalSeconds}s";
}
