using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// The pod counts in an owner's status. They include the plan's own changes and are written in the
/// same transaction as the pods, so they are never outdated.
/// </summary>
public readonly record struct ReplicaCounts(int Replicas, int FullyLabeled, int Ready, int Available, int Terminating)
{
    internal const string ReplicaFailure = "ReplicaFailure";

    /// <summary>Why pods could not be created or deleted. Null if there was no problem.</summary>
    public Refusal? Refusal { get; private init; }

    private Time Now { get; init; }

    /// <summary>The conditions, with one that explains why pods could not be created or deleted, if necessary.</summary>
    public IReadOnlyList<ReplicaSetCondition> WithFailure(IReadOnlyList<ReplicaSetCondition> conditions) =>
        WithFailure(conditions, refusal => new ReplicaSetCondition
        {
            Type = ReplicaFailure,
            Status = ConditionStatus.True,
            Reason = refusal.Reason,
            Message = refusal.Message,
        });

    /// <summary>The same for a ReplicationController.</summary>
    public IReadOnlyList<ReplicationControllerCondition> WithFailure(IReadOnlyList<ReplicationControllerCondition> conditions) =>
        WithFailure(conditions, refusal => new ReplicationControllerCondition
        {
            Type = ReplicaFailure,
            Status = ConditionStatus.True,
            Reason = refusal.Reason,
            Message = refusal.Message,
        });

    private IReadOnlyList<T> WithFailure<T>(IReadOnlyList<T> conditions, Func<Refusal, T> failure) where T : class, ICondition<T>
    {
        if (Refusal is not null) return conditions.With(failure(Refusal), Now);
        return conditions.Find(ReplicaFailure) is null ? conditions : [.. conditions.Where(condition => condition.Type != ReplicaFailure)];
    }

    /// <param name="labels">Labels of the template. A pod with all of them counts as fully labelled.</param>
    public static ReplicaCounts Of(OwnedPods pods, StringMap labels, int minReadySeconds, PlanBuilder plan)
    {
        int ready = 0, available = 0, labelled = pods.Created.Count;
        foreach (var pod in pods.Living)
        {
            if (labels.All(label => string.Equals(pod.Metadata.Labels.Get(label.Key), label.Value, StringComparison.Ordinal))) labelled++;
            if (PodStatuses.IsReady(pod.Value)) ready++;
            if (PodRules.IsAvailable(pod, minReadySeconds, plan)) available++;
        }
        return new ReplicaCounts(pods.Living.Count + pods.Created.Count, labelled, ready, available, pods.Stopping.Count)
        {
            Refusal = plan.Refusal is { Reason: not Refusal.FailedUpdate } refusal ? refusal : null,
            Now = plan.Time,
        };
    }
}
