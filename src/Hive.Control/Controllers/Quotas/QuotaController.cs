using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Shows the current usage of a namespace in the status of its resource quotas. Admission does not
/// use this status, but counts itself (<see cref="ResourceQuotas"/>).
/// </summary>
public sealed class QuotaController : IController
{
    public string Name => "resourcequota-controller";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches => [Watch.Every(WakeCharged)];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<ResourceQuota>(key) is not { IsTerminating: false } stored) return Plan.Nothing;
        var quota = stored.Value;
        var used = QuotaCharges.Sum(quota, view.InNamespace(key.Namespace).Where(other => other.Outline is not null)
            .Select(other => (other.Key.Resource, other.Outline!)));
        var plan = new PlanBuilder(view, now, Name);
        plan.Replace(stored, quota with { Status = new ResourceQuotaStatus { Hard = quota.Spec.Hard, Used = used } });
        return plan.Build();
    }

    /// <summary>Wakes the quotas that count the changed object differently now.</summary>
    private static void WakeCharged(in Change change, IView view, IWakeList wake)
    {
        if (change.Key.Namespace.Length == 0) return;
        foreach (var quota in view.All<ResourceQuota>(change.Key.Namespace))
        {
            if (quota.Key == change.Key || !Charge(quota.Value, change.Before).Equals(Charge(quota.Value, change.After)))
            {
                wake.Add(quota.Key);
            }
        }
    }

    private static OrdinalMap<Quantity> Charge(ResourceQuota quota, Stored? stored) =>
        stored?.Outline is { } item ? QuotaCharges.Of(quota, stored.Key.Resource, item) : OrdinalMap<Quantity>.Empty;
}
