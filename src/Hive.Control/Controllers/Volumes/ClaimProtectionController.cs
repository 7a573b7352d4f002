using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Lets a deleted claim go once no pod on a node uses it. Until then its volume, and the data on it, stay.</summary>
public sealed class ClaimProtectionController : IController
{
    public string Name => "pvc-protection-controller";

    public Priority Priority => Priority.Housekeeping;

    public IReadOnlyList<Watch> Watches => [Watch.Own(Resources.PersistentVolumeClaims), UsedClaims.Watch];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<PersistentVolumeClaim>(key) is not { } claim) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        Protection.Restore(plan, claim, Deletion.ClaimFinalizer);
        // A pod that is on no node yet does not get there: the scheduler refuses claims that go.
        if (Protection.Holds(claim, Deletion.ClaimFinalizer) && !UsedClaims.Users(view, key).Any(pod => pod.Value.Spec.NodeName.Length > 0))
        {
            Protection.Release(plan, claim, Deletion.ClaimFinalizer);
        }
        return plan.Build();
    }
}
