using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Updates the status of disruption budgets with the number of pods that may be evicted now.
/// </summary>
public sealed class DisruptionController : IController
{
    /// <summary>After this time, an allowed eviction that did not happen no longer counts.</summary>
    private const int EvictionSeconds = 120;

    public string Name => "disruption-controller";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.PodDisruptionBudgets),
        new(Resources.Pods, WakeSelecting),
        Watch.Every(WakeScaled, Resources.Pods, Resources.Events),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<PodDisruptionBudget>(key) is not { IsTerminating: false } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        var budget = stored.Value;
        var pods = view.Matching<Pod>(key.Namespace, Selector.Of(budget.Spec.Selector))
            .Where(pod => !PodRules.IsFinished(pod.Value)).ToList();
        var (expected, desired) = Bounds(view, budget.Spec, pods);
        var disrupted = Disrupted(stored, pods, plan);
        int healthy = pods.Count(pod => !pod.IsTerminating && PodRules.IsReady(pod.Value) && !disrupted.ContainsKey(pod.Key.Name));
        int allowed = expected <= 0 ? 0 : Math.Max(0, healthy - desired);
        plan.Replace(stored, budget with
        {
            Status = new PodDisruptionBudgetStatus
            {
                ObservedGeneration = budget.Metadata.Generation,
                DisruptedPods = disrupted,
                DisruptionsAllowed = allowed,
                CurrentHealthy = healthy,
                DesiredHealthy = desired,
                ExpectedPods = expected,
                Conditions = budget.Status.Conditions.With(Allowance(budget, allowed > 0), plan.Time),
            },
        });
        return plan.Build();
    }

    /// <summary>Wakes the budgets that select the pod, or did so before the change.</summary>
    private static void WakeSelecting(in Change change, IView view, IWakeList wake)
    {
        var (before, after) = (change.Was<Pod>()?.Metadata.Labels, change.Is<Pod>()?.Metadata.Labels);
        foreach (var budget in view.All<PodDisruptionBudget>(change.Key.Namespace))
        {
            var selector = Selector.Of(budget.Value.Spec.Selector);
            if ((before is not null && selector.Matches(before)) || (after is not null && selector.Matches(after))) wake.Add(budget.Key);
        }
    }

    /// <summary>
    /// Wakes all budgets of the namespace if the number on which a percentage is based has changed.
    /// </summary>
    private static void WakeScaled(in Change change, IView view, IWakeList wake)
    {
        if (Wanted(change.Before) == Wanted(change.After)) return;
        foreach (var budget in view.All<PodDisruptionBudget>(change.Key.Namespace)) wake.Add(budget.Key);
    }

    /// <summary>The expected number of pods, and how many of them must stay healthy.</summary>
    private static (int Expected, int Desired) Bounds(IView view, PodDisruptionBudgetSpec spec, List<Stored<Pod>> pods)
    {
        if (spec.MaxUnavailable is { } most)
        {
            int expected = Expected(view, pods);
            return (expected, most.TryScale(expected, true, out int scaled) ? Math.Max(0, expected - scaled) : expected);
        }
        if (spec.MinAvailable is not { } least) return (pods.Count, 0);
        if (!least.IsText) return (pods.Count, least.Int);
        int all = Expected(view, pods);
        return (all, least.TryScale(all, true, out int wanted) ? wanted : all);
    }

    /// <summary>The number of replicas that the pods' owners request. Missing pods count, too.</summary>
    private static int Expected(IView view, List<Stored<Pod>> pods)
    {
        var owners = new SortedDictionary<string, int>(StringComparer.Ordinal);
        int alone = 0;
        foreach (var pod in pods)
        {
            var owner = OwnerOf(view, pod);
            // During an update, a Deployment has several ReplicaSets. So use the Deployment's number.
            if (owner?.Object is ReplicaSet) owner = OwnerOf(view, owner) ?? owner;
            if (owner is not null && Wanted(owner) is { } replicas) owners[owner.Uid] = replicas;
            else alone++;
        }
        return owners.Values.Sum() + alone;
    }

    private static Stored? OwnerOf(IView view, Stored owned) =>
        Ownership.ControllerOf(owned.Object!) is { } reference ? view.FindUid(reference.Uid) : null;

    private static int? Wanted(Stored? owner) =>
        owner?.Object is { } value && KindCatalog.BuiltIn.TryFindStored(value.ApiVersion, value.Kind, out var kind)
            && kind.Schema.Type == value.GetType() ? kind.ReplicasOf(value)?.Wanted : null;

    private static OrdinalMap<Time> Disrupted(Stored<PodDisruptionBudget> budget, List<Stored<Pod>> pods, PlanBuilder plan)
    {
        var waiting = new List<KeyValuePair<string, Time>>();
        foreach (var (name, since) in budget.Value.Status.DisruptedPods)
        {
            if (!pods.Any(pod => pod.Key.Name == name && !pod.IsTerminating)) continue;
            if (plan.Timers.HasExpired(budget, since, EvictionSeconds)) continue;
            waiting.Add(new KeyValuePair<string, Time>(name, since));
        }
        return OrdinalMap.FromPairs(waiting);
    }

    private static Condition Allowance(PodDisruptionBudget budget, bool isAllowed) => new()
    {
        Type = "DisruptionAllowed",
        Status = Conditions.StatusOf(isAllowed),
        Reason = isAllowed ? "SufficientPods" : "InsufficientPods",
        ObservedGeneration = budget.Metadata.Generation,
    };
}
