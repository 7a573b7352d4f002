using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Drone.Status;

namespace Hive.Drone.Planning;

/// <summary>
/// Plans one pod. The plan is a pure function of the desired pod, the observed state, the memory
/// and the time, and it accepts every input. The memory in the plan records its orders, so no order
/// is given twice.
/// </summary>
public static class PodPlanner
{
    /// <param name="desired">Null if the pod's specification is not known. Everything left of the
    /// pod is then stopped and removed.</param>
    /// <param name="wanted">False if the pod no longer exists in the API.</param>
    public static PodPlan Plan(DesiredPod? desired, bool wanted, ObservedPod observed, PodMemory memory, NodeFacts node, DroneNow now)
    {
        var context = new PlanningContext(desired, observed, memory, node, now);
        if (memory.Record.Stage == PodStage.Cleaned) return context.End(null);
        if (observed.AsOf < memory.TrustFrom) return context.End(desired is null ? null : StatusRules.Compute(context));
        if (desired is null)
        {
            PodStop.Orphan(context);
            return context.End(null);
        }
        ExitRules.Settle(context);
        if (wanted && !desired.Deleting)
        {
            DisruptionRules.FailUnfinished(context);
            Resume(context);
        }
        // A pod that has begun to stop must have stopped before it can start again.
        if (!wanted || desired.Deleting || context.Memory.Fenced || context.Memory.Halted || context.Record.Terminal is not null
            || context.Record.Stage >= PodStage.Stopping)
        {
            PodStop.Run(context, wanted);
        }
        else
        {
            PodStart.Run(context);
            // This planning run may have found that the pod has ended.
            if (context.Record.Terminal is not null) PodStop.Run(context, wanted);
        }
        RemoveOldAttempts(context);
        return context.End(StatusRules.Compute(context));
    }

    /// <summary>
    /// Processes the result of an order. A result of an order that is no longer in progress changes
    /// nothing.
    /// </summary>
    public static PodPlan Settle(
        DesiredPod? desired, ObservedPod observed, PodMemory memory, Order order, OrderOutcome outcome, long asOf,
        NodeFacts node, DroneNow now)
    {
        var context = new PlanningContext(desired, observed, memory, node, now);
        if (!memory.Outstanding.TryGetValue(order.Resource, out long number) || number != order.Number) return context.End(null);
        context.Memory = context.Memory with { Outstanding = memory.Outstanding.Remove(order.Resource) };
        // The result of a probe does not depend on the observed state.
        if (order is not (Order.Probe or Order.EnsureImage or Order.PrepareVolume))
        {
            context.Memory = context.Memory with { TrustFrom = Math.Max(memory.TrustFrom, asOf) };
        }
        string container = (order as Order.StartContainer)?.Container.Name ?? (order as Order.Probe)?.Container ?? "";
        string source = order is Order.Probe { Kind: var kind } && outcome.Warnings.Count > 0 ? $"{kind} probe warning: " : "";
        foreach (OrderWarning warning in outcome.Warnings) context.Tell(true, warning.Reason, source + warning.Message, container);
        switch (order)
        {
            case Order.EnsureImage image: ImageRules.Answered(context, image, outcome); break;
            case Order.PrepareVolume volume: OutcomeRules.Volume(context, volume, outcome); break;
            case Order.StartSandbox sandbox: OutcomeRules.Sandbox(context, sandbox, outcome); break;
            case Order.StartContainer start: OutcomeRules.Started(context, start, outcome); break;
            case Order.ResizeContainer resize: ResizeRules.Answered(context, resize, outcome); break;
            case Order.Probe probe: ProbeRules.Answered(context, probe, outcome); break;
            case Order.ReadLastWords words:
                context.Set(words.Container, context.MemoryOf(words.Container) with
                {
                    LastWords = outcome.Message,
                });
                break;
            case Order.RunHook hook: OutcomeRules.Hook(context, hook, outcome); break;
            case Order.StopContainer stop: OutcomeRules.Stopped(context, stop, outcome); break;
            case Order.CleanUp clean: OutcomeRules.CleanedUp(context, clean, outcome); break;
            case Order.Remove or Order.StopSandbox: OutcomeRules.Removed(context, outcome); break;
        }
        return context.End(null);
    }

    /// <summary>
    /// A unique pod that stopped because of a lost session starts again with the new session. No
    /// other pod returns to an earlier stage.
    /// </summary>
    private static void Resume(PlanningContext context)
    {
        if (context.Memory.Fenced || context.Memory.Halted || context.Record.Terminal is not null) return;
        if (context.Record.Stage is not (PodStage.Stopping or PodStage.Stopped)) return;
        if (context.Observed.Containers.Any(c => c.Phase == ContainerPhase.Running) || !context.Memory.Outstanding.IsEmpty) return;
        context.Record = context.Record with { Stage = PodStage.Preparing, KillBy = null };
        StopCauses.Withdraw(context);
    }

    /// <summary>Keeps the last ended attempt for its log and exit code, and removes older ones.</summary>
    private static void RemoveOldAttempts(PlanningContext context)
    {
        if (context.WaitsFor(context.Memory.Removal.NotBefore)) return;
        foreach (ObservedContainer container in context.Observed.Containers)
        {
            if (container.Phase is ContainerPhase.Running or ContainerPhase.Unknown) continue;
            if (container.Attempt >= context.RecordOf(container.Name).Attempt - 1) continue;
            context.Give(Resources.Remove(container.RuntimeId),
                number => new Order.Remove(context.Observed.Uid, number, Resources.Remove(container.RuntimeId), container.RuntimeId));
        }
    }
}
