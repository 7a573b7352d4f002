using Hive.Admission;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Subresources;

/// <summary>
/// Checks a pod's disruption budget before the pod is evicted. The eviction is recorded in the
/// budget's status, so that two simultaneous evictions cannot both use the last allowed disruption.
/// </summary>
public sealed class EvictionBudgets(ObjectStorage storage, StoreClient store, ObjectWriter writer, TimeProvider time)
{
    private const int RetrySeconds = 10;

    private static readonly Caller Server = new(ControllerWriter.ApiServer.Name, [.. ControllerWriter.ApiServer.Groups]);

    /// <summary>Null if the pod may be evicted.</summary>
    public async ValueTask<StatusError?> ReserveAsync(string space, string name, WriteIntent intent, CancellationToken cancellation)
    {
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        // Evicting a pod that is not running causes no disruption. If the pod does not exist, the deletion reports the error.
        if (storage.Find<Pod>(at, space, name)?.Value is not
            {
                Metadata.DeletionTimestamp: null,
                Status.Phase: PodPhase.Running or PodPhase.Unknown
            } pod)
        {
            return null;
        }
        PodDisruptionBudget[] budgets = [.. storage.Scan<PodDisruptionBudget>(at, space).Where(budget => Protects(budget, pod))];
        if (budgets.Length == 0) return null;
        if (budgets.Length > 1)
        {
            return new StatusError(500, "InternalError",
                "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.");
        }
        if (!CountsAsDisruption(budgets[0], pod)) return null;
        intent = intent with { User = Server, FieldManager = ControllerManagers.ApiServer, Options = null };
        Outcome<WriteAnswer> written = await writer.UpdateAsync(
            KindOf<PodDisruptionBudget>.Definition, space, budgets[0].Metadata.Name, "status", intent,
            current => Reserve((PodDisruptionBudget)current, name), cancellation);
        return written.TryGet(out _, out error) ? null : error;
    }

    private Outcome<HiveObject> Reserve(PodDisruptionBudget budget, string pod)
    {
        PodDisruptionBudgetStatus status = budget.Status;
        if (status.ObservedGeneration < budget.Metadata.Generation)
        {
            return Blocked($"The disruption budget {budget.Metadata.Name} is still being processed by the server.", RetrySeconds);
        }
        if (status.DisruptionsAllowed < 1)
        {
            return Blocked(
                $"The disruption budget {budget.Metadata.Name} needs {status.DesiredHealthy} healthy pods and has {status.CurrentHealthy} currently", 0);
        }
        Time now = Time.From(time.GetUtcNow());
        if (status.DisruptionsAllowed == 1 && status.Conditions.Find("DisruptionAllowed") is { } allowed)
        {
            Condition spent = allowed with { Status = ConditionStatus.False, Reason = "InsufficientPods" };
            status = status with { Conditions = status.Conditions.With(spent, now) };
        }
        return budget with
        {
            Metadata = budget.Metadata with { ResourceVersion = "" },
            Status = status with
            {
                DisruptionsAllowed = status.DisruptionsAllowed - 1,
                DisruptedPods = status.DisruptedPods.With(pod, now),
            },
        };
    }

    private static StatusError Blocked(string why, int retryAfterSeconds) =>
        new(429, "TooManyRequests", "Cannot evict pod as it would violate the pod's disruption budget.")
        {
            Details = new(Causes: [new StatusErrorCause("DisruptionBudget", why)], RetryAfterSeconds: retryAfterSeconds),
        };

    private static bool Protects(PodDisruptionBudget budget, Pod pod) =>
        budget.Spec.Selector is not null && LabelQuery.TryCompile(budget.Spec.Selector, out LabelQuery? query)
            && query.Matches(pod.Metadata.Labels);

    // A pod that is not ready does not count if enough others are healthy.
    private static bool CountsAsDisruption(PodDisruptionBudget budget, Pod pod)
    {
        if (PodStatuses.IsReady(pod))
        {
            return true;
        }
        if (budget.Spec.UnhealthyPodEvictionPolicy == UnhealthyPodEvictionPolicyType.AlwaysAllow) return false;
        return budget.Status.DesiredHealthy <= 0 || budget.Status.CurrentHealthy < budget.Status.DesiredHealthy;
    }
}
