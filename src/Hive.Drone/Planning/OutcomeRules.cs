using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Volumes;
using Hive.Objects;

namespace Hive.Drone.Planning;

/// <summary>Updates the pod's memory from the result of an order.</summary>
internal static class OutcomeRules
{
    /// <summary>Counts a change for each volume that shows the object.</summary>
    public static PodMemory SourceChanged(Pod pod, PodMemory memory, SourceName source)
    {
        foreach (Volume volume in pod.Spec.Volumes.Where(volume => SourceName.Of(pod.Namespace, volume).Contains(source)))
        {
            VolumeMemory known = memory.Volumes.GetValueOrDefault(volume.Name) ?? VolumeMemory.New;
            memory = memory with { Volumes = memory.Volumes.SetItem(volume.Name, known with { Changes = known.Changes + 1 }) };
        }
        return memory;
    }

    public static void Volume(PlanningContext context, Order.PrepareVolume order, OrderOutcome outcome)
    {
        VolumeMemory memory = context.Memory.Volumes.GetValueOrDefault(order.Volume.Name) ?? VolumeMemory.New;
        // A change that came while the order ran needs another order.
        int changes = Math.Max(0, memory.Changes - order.Changes);
        if (outcome.Result == OrderResult.Done)
        {
            ObjectMeta written = order.Of.Pod.Metadata;
            TimeSpan refresh = outcome == OrderOutcome.Stale ? DroneLimits.StaleVolumeRefresh : DroneLimits.VolumeRefresh;
            memory = new VolumeMemory(true, default, context.Now.Host + refresh, "", (written.Labels, written.Annotations))
            {
                IsWatched = outcome.Reason == OrderOutcome.Watched.Reason,
            };
        }
        else
        {
            bool refresh = memory.Prepared;
            bool lacksImage = outcome.Reason is ImageReasons.Pull or ImageReasons.NeverPull or ImageReasons.InvalidName;
            Retry retry = memory.Retry.Failed(context.Now.Host, outcome.Reason == ImageReasons.Pull ? BackOff.Image : BackOff.Retry);
            memory = memory with
            {
                Retry = retry,
                RefreshAt = refresh ? context.Now.Host + DroneLimits.VolumeRefresh : null,
                Problem = outcome.Message,
                ImageReason = lacksImage ? outcome.Reason : "",
            };
            if (!refresh)
            {
                context.Tell(true, "FailedMount", $"MountVolume.SetUp failed for volume \"{order.Volume.Name}\" : {outcome.Message}");
            }
        }
        memory = memory with { Changes = changes };
        context.Memory = context.Memory with { Volumes = context.Memory.Volumes.SetItem(order.Volume.Name, memory) };
    }

    public static void Sandbox(PlanningContext context, Order.StartSandbox order, OrderOutcome outcome)
    {
        if (outcome.Result == OrderResult.Done)
        {
            context.Memory = context.Memory with { Sandbox = default };
            return;
        }
        if (outcome.Reason == AdmissionRules.WrongNode)
        {
            if (context.Record.Terminal is null) AdmissionRules.Reject(context, outcome.Reason, outcome.Message);
            return;
        }
        context.Memory = context.Memory with { Sandbox = context.Memory.Sandbox.Failed(context.Now.Host, BackOff.Retry) };
        context.Tell(true, "FailedCreatePodSandBox", $"Failed to create pod sandbox: {outcome.Message}");
    }

    public static void Started(PlanningContext context, Order.StartContainer order, OrderOutcome outcome)
    {
        string name = order.Container.Name;
        ContainerMemory memory = context.MemoryOf(name);
        switch (outcome.Result)
        {
            case OrderResult.Done:
                context.Set(name, context.RecordOf(name) with { Seen = order.Attempt });
                context.Set(name, ContainerMemory.New with
                {
                    ImageId = memory.ImageId,
                    RunningSince = context.Now.Host,
                    Granted = order.Container.Resources,
                    HasRecursiveMounts = outcome.HasRecursiveMounts,
                });
                context.Tell(false, "Created", $"Created container: {name}", name);
                context.Tell(false, "Started", $"Started container {name}", name);
                break;
            case OrderResult.Retry:
                context.Set(name, memory with
                {
                    WaitingReason = outcome.Reason,
                    WaitingMessage = outcome.Message,
                    Start = memory.Start.Failed(context.Now.Host, BackOff.Retry),
                });
                context.Tell(true, "Failed", $"Error: {outcome.Message}", name);
                break;
            default:
                context.Tell(true, "Failed", $"Error: {outcome.Message}", name);
                ExitRules.End(context, order.Container, new ExitRecord(
                    outcome.ExitCode == 0 ? 128 : outcome.ExitCode, 0, "ContainerCannotRun", outcome.Message,
                    context.Now.Wall, context.Now.Wall, ""));
                break;
        }
    }

    public static void Hook(PlanningContext context, Order.RunHook order, OrderOutcome outcome)
    {
        bool failed = outcome.Result != OrderResult.Done;
        string reason = order.Kind == HookKind.PreStop ? "FailedPreStopHook" : "FailedPostStartHook";
        if (failed) context.Tell(true, reason, $"{order.Kind}Hook failed: {outcome.Message}", order.Container);
        if (!context.IsCurrent(order.Container, order.RuntimeId) && !context.Is(DroneMutant.LateHookResultCounts)) return;
        ContainerMemory memory = context.MemoryOf(order.Container);
        ContainerRecord record = context.RecordOf(order.Container);
        if (order.Kind == HookKind.PreStop)
        {
            context.Set(order.Container, memory with { PreStopDone = true });
            return;
        }
        context.Set(order.Container, record with { PostStarted = record.Attempt });
        if (!failed) return;
        StopCauses.Record(context, order.Container, StopCause.Replacement);
        context.Set(order.Container, memory with
        {
            StopReason = $"Container {order.Container} failed its PostStartHook, will be restarted if the policy says so",
        });
    }

    public static void Stopped(PlanningContext context, Order.StopContainer order, OrderOutcome outcome)
    {
        if (outcome.Result == OrderResult.Done) return;
        if (context.Observed.Containers.FirstOrDefault(one => one.RuntimeId == order.RuntimeId) is not { } container) return;
        context.Set(container.Name, context.MemoryOf(container.Name) with { StopFailedAt = context.Now.Host });
    }

    public static void CleanedUp(PlanningContext context, Order.CleanUp order, OrderOutcome outcome)
    {
        if (outcome.Result == OrderResult.Done)
        {
            context.Memory = context.Memory with { HasLeftVolumes = true, CleanedUp = !order.KeepsFiles };
            return;
        }
        if (context.Desired is not null) context.Tell(true, "FailedUnmount", outcome.Message);
        Removed(context, outcome);
    }

    public static void Removed(PlanningContext context, OrderOutcome outcome) =>
        context.Memory = context.Memory with
        {
            Removal = outcome.Result == OrderResult.Done ? default : context.Memory.Removal.Failed(context.Now.Host, BackOff.Retry),
        };
}
