using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Maintains the number of pods that an object requests. Pods have generated names, so their names
/// do not prevent duplicates. Instead, three rules ensure the right number: a key with a write in
/// progress is not reconciled, the store refuses writes of a deposed leader, and every creation
/// requires an unchanged owner.
/// </summary>
public abstract class ReplicaController<T> : IController where T : HiveObject
{
    public abstract string Name { get; }

    public Priority Priority => Priority.Workload;

    /// <summary>The pods that an object requests.</summary>
    protected readonly record struct Wanted(int Replicas, int MinReadySeconds, LabelSelector? Selector, PodTemplateSpec Template);

    protected abstract Wanted WantedBy(T owner);

    protected abstract T WithStatus(T owner, ReplicaCounts counts);

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.Of<T>()),
        OwnedPods.WakeOwners<T>(owner => WantedBy(owner).Selector),
        StandIns.WakeOwners<T>(),
        .. StrandedPods.Reads.Where(read => read.Resource != Resources.Of<T>()),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<T>(key) is not { } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        var wanted = WantedBy(stored.Value);
        var pods = stored.IsTerminating ? OwnedPods.Remaining(view, plan, stored) : Balance(view, plan, stored, wanted);
        var counts = ReplicaCounts.Of(pods, wanted.Template.Metadata.Labels, wanted.MinReadySeconds, plan);
        bool statusWritten = plan.Replace(stored, WithStatus(stored.Value, counts));
        if (!statusWritten && plan.Count > 0) plan.Pin(stored.Key);
        return plan.Build();
    }

    private static OwnedPods Balance(IView view, PlanBuilder plan, Stored<T> stored, Wanted wanted)
    {
        var pods = OwnedPods.Claim(view, plan, stored, wanted.Selector);
        var standIns = StandIns.Settle(view, plan, pods, wanted.MinReadySeconds);
        int missing = wanted.Replicas - pods.Living.Count;
        if (missing > 0) missing = Math.Max(0, missing - pods.Finished.Count(pod => RestartOnFailure.HoldsReplica(pod.Value)));
        if (wanted.Replicas == 0) CompletedReplicas.EndRun(plan, pods);
        PodTemplateSpec template = CompletedReplicas.WithPolicy(wanted.Template);
        if (missing > 0 && AwaitsPredecessor(view, stored.Value, wanted, pods))
        {
            plan.LookAgain(SingleWriter.AskAgainAfter);
            missing = 0;
        }
        for (int i = 0; i < missing && pods.Create(template); i++)
        {
        }
        if (missing < 0) DeleteSurplus(pods, standIns, -missing);
        if (plan.Refusal?.Reason != Refusal.FailedCreate) standIns.Create(template);
        pods.AdoptOrphans();
        return pods;
    }

    private static bool AwaitsPredecessor(IView view, T owner, Wanted wanted, OwnedPods pods) =>
        SingleWriter.FindPredecessor(view, owner) is not null
        || UniqueReplica.MustWait(view, owner, wanted.Replicas, wanted.Template, pods);

    private static void DeleteSurplus(OwnedPods pods, StandIns standIns, int surplus)
    {
        foreach (var pod in DeletionOrder.Sort(pods.Living).Take(surplus)) standIns.Delete(pod);
    }
}
