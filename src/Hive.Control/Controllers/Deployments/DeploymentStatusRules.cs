using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Computes status and conditions of a Deployment. Times change only with a transition or progress,
/// so an unchanged state causes no write. Reasons and messages are those that <c>kubectl rollout
/// status</c> and scripts expect.
/// </summary>
public static class DeploymentStatusRules
{
    public const string NewReplicaSetAvailable = "NewReplicaSetAvailable";
    public const string ProgressDeadlineExceeded = "ProgressDeadlineExceeded";
    public const string ReplicaSetCreateError = "ReplicaSetCreateError";
    private const string NewReplicaSetCreated = "NewReplicaSetCreated";
    private const string ReplicaSetUpdated = "ReplicaSetUpdated";
    private const string DeploymentPaused = "DeploymentPaused";
    private const string DeploymentResumed = "DeploymentResumed";

    public static DeploymentStatus Of(Rollout rollout, bool newCreated, Stored stored, PlanBuilder plan)
    {
        var status = Counted(rollout, plan.Time);
        var conditions = status.Conditions;
        if (ProgressingCondition(rollout, status, newCreated, stored, plan) is { } progressing)
        {
            conditions = With(conditions, progressing, plan.Time);
        }
        return status with { Conditions = WithFailure(conditions, rollout, plan.Time) };
    }

    /// <summary>The status with the numbers of pods, and whether enough are available.</summary>
    public static DeploymentStatus Counted(Rollout rollout, Time time)
    {
        var deployment = rollout.Deployment;
        var old = deployment.Status;
        int available = rollout.Sets.Sum(set => set.Value.Status.AvailableReplicas);
        int terminating = rollout.Sets.Sum(set => set.Value.Status.TerminatingReplicas ?? 0);
        return old with
        {
            ObservedGeneration = deployment.Metadata.Generation,
            Replicas = rollout.Sets.Sum(set => set.Value.Status.Replicas),
            UpdatedReplicas = rollout.New?.Value.Status.Replicas ?? 0,
            ReadyReplicas = rollout.Sets.Sum(set => set.Value.Status.ReadyReplicas),
            AvailableReplicas = available,
            UnavailableReplicas = Math.Max(0, rollout.TotalReplicas - available),
            TerminatingReplicas = terminating == 0 ? null : terminating,
            Conditions = With(old.Conditions, AvailableCondition(rollout, available), time),
        };
    }

    /// <summary>The status with the reason why the new ReplicaSet was refused.</summary>
    public static DeploymentStatus WithCreateError(Deployment deployment, DeploymentStatus status, string message, Time time)
    {
        if (deployment.Spec.ProgressDeadlineSeconds is null or int.MaxValue) return status;
        var failure = deployment.Status.Conditions.Find(DeploymentConditionType.Progressing);
        if (failure?.Message != message)
        {
            failure = Progressing(ConditionStatus.False, ReplicaSetCreateError, message) with
            {
                LastUpdateTime = time,
                LastTransitionTime = time,
            };
        }
        return status with { Conditions = [.. status.Conditions.Where(condition => condition.Type != failure.Type), failure] };
    }

    /// <summary>Repeats why a ReplicaSet cannot create its pods. The new ReplicaSet comes first.</summary>
    private static IReadOnlyList<DeploymentCondition> WithFailure(IReadOnlyList<DeploymentCondition> conditions, Rollout rollout, Time time)
    {
        const string Type = DeploymentConditionType.ReplicaFailure;
        var failure = rollout.Sets.Prepend(rollout.New).Select(set => set?.Value.Status.Conditions.Find(Type))
            .FirstOrDefault(found => found is not null);
        if (failure is not null) return With(conditions, Condition(Type, failure.Status, failure.Reason, failure.Message), time);
        return conditions.Find(Type) is null ? conditions : [.. conditions.Where(condition => condition.Type != Type)];
    }

    /// <summary>
    /// True if all requested pods are available, use the new template, and no other pod is left.
    /// </summary>
    public static bool IsComplete(Deployment deployment, DeploymentStatus status)
    {
        int wanted = deployment.Spec.Replicas ?? 1;
        return status.UpdatedReplicas == wanted && status.Replicas == wanted && status.AvailableReplicas == wanted;
    }

    private static DeploymentCondition AvailableCondition(Rollout rollout, int available) =>
        available >= rollout.Wanted - (rollout.IsRolling ? rollout.MaxUnavailable : 0)
            ? Condition(DeploymentConditionType.Available, ConditionStatus.True, "MinimumReplicasAvailable",
                "Deployment has minimum availability.")
            : Condition(DeploymentConditionType.Available, ConditionStatus.False, "MinimumReplicasUnavailable",
                "Deployment does not have minimum availability.");

    private static DeploymentCondition? ProgressingCondition(
        Rollout rollout, DeploymentStatus status, bool newCreated, Stored stored, PlanBuilder plan)
    {
        var deployment = rollout.Deployment;
        var old = deployment.Status.Conditions.Find(DeploymentConditionType.Progressing);
        if (deployment.Spec.Paused)
        {
            if (old?.Reason is DeploymentPaused or ProgressDeadlineExceeded) return null;
            return Progressing(ConditionStatus.Unknown, DeploymentPaused, "Deployment is paused");
        }
        if (old?.Reason == DeploymentPaused && !newCreated)
        {
            return Progressing(ConditionStatus.Unknown, DeploymentResumed, "Deployment is resumed");
        }
        // Without a progress deadline, no progress is reported. The documented meaning of the maximum int is the same.
        if (deployment.Spec.ProgressDeadlineSeconds is not { } deadlineSeconds || deadlineSeconds == int.MaxValue) return null;
        string named = rollout.New is { } target ? $"ReplicaSet \"{target.Name}\"" : $"Deployment \"{deployment.Name}\"";
        if (newCreated && rollout.New is { } made)
        {
            return Progressing(ConditionStatus.True, NewReplicaSetCreated, $"Created new replica set \"{made.Name}\"");
        }
        if (IsComplete(deployment, status))
            return old?.Reason == NewReplicaSetAvailable
                ? null
                : Progressing(ConditionStatus.True, NewReplicaSetAvailable, $"{named} has successfully progressed.");
        // Scaling and the loss of pods are no rollout, so they have no deadline.
        if (old?.Reason == NewReplicaSetAvailable && status.Replicas == status.UpdatedReplicas) return null;
        if (old is null || HasProgressed(deployment.Status, status))
            return Progressing(ConditionStatus.True, ReplicaSetUpdated, $"{named} is progressing.") with { LastUpdateTime = plan.Time };
        if (old.Reason is NewReplicaSetAvailable or ProgressDeadlineExceeded) return null;
        return plan.Timers.HasExpired(stored, old.LastUpdateTime ?? plan.Time, deadlineSeconds)
            ? Progressing(ConditionStatus.False, ProgressDeadlineExceeded, $"{named} has timed out progressing.")
            : null;
    }

    private static bool HasProgressed(DeploymentStatus old, DeploymentStatus now) =>
        now.UpdatedReplicas > old.UpdatedReplicas
        || now.Replicas - now.UpdatedReplicas < old.Replicas - old.UpdatedReplicas
        || now.ReadyReplicas > old.ReadyReplicas
        || now.AvailableReplicas > old.AvailableReplicas;

    /// <summary>
    /// Returns the list with the condition. If nothing has changed, returns the original list.
    /// </summary>
    private static IReadOnlyList<DeploymentCondition> With(
        IReadOnlyList<DeploymentCondition> conditions, DeploymentCondition next, Time time)
    {
        var old = conditions.Find(next.Type);
        if (old is not null && old.Status == next.Status && old.Reason == next.Reason && next.LastUpdateTime is null) return conditions;
        return conditions.With(next with { LastUpdateTime = time }, time);
    }

    private static DeploymentCondition Progressing(string status, string reason, string message) =>
        Condition(DeploymentConditionType.Progressing, status, reason, message);

    private static DeploymentCondition Condition(string type, string status, string reason, string message) =>
        new() { Type = type, Status = status, Reason = reason, Message = message };
}
