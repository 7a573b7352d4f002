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
        Scalable.DefinitionWatch<PodDisruptionBudget>(),
        Watch.Every(WakeScaled, Resources.Pods, Resources.Events),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<PodDisruptionBudget>(key) is not { IsTerminating: false } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        var budget = stored.Value;
        var pods = view.Matching<Pod>(key.Namespace, Selector.Of(budget.Spec.Selector)).ToList();
        if (pods.Count == 0) plan.Tell(stored, EventWriting.Normal, "NoPods", "No matching pods found");
        int expected = budget.Spec.MinAvailable is null ? 0 : pods.Count;
        if (budget.Spec is { MaxUnavailable: not null } or { MinAvailable.IsText: true })
        {
            if (CountReplicas(view, pods, out expected) is { } error) return AllowNone(plan, stored, error);
            if (pods.Find(pod => OwnerFacts.ControllerOf(pod.Value) is null) is { } alone)
            {
                plan.Tell(stored, EventWriting.Warning, "UnmanagedPods",
                    $"Pod {alone.Key.Name} has no controller, so it is not expected. To count such pods, set minAvailable to a number");
            }
        }
        int desired = Desired(budget.Spec, expected);
        var disrupted = Disrupted(stored, pods, plan);
        int healthy = pods.Count(pod =>
            PodStatuses.IsActive(pod.Value) && PodStatuses.IsReady(pod.Value) && !disrupted.ContainsKey(pod.Key.Name));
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
        var budgets = view.All<PodDisruptionBudget>(change.Key.Namespace);
        if (!budgets.Any()) return;
        var (before, after) = (change.Before?.Metadata, change.After?.Metadata);
        bool isSame = before is not null && after is not null && before.OwnerReferences.SequenceEqual(after.OwnerReferences);
        if (isSame && Wanted(view, change.Before) == Wanted(view, change.After)) return;
        foreach (var budget in budgets) wake.Add(budget.Key);
    }

    /// <summary>How many of the expected pods must stay healthy.</summary>
    private static int Desired(PodDisruptionBudgetSpec spec, int expected)
    {
        if (spec.MaxUnavailable is { } most) return most.TryScale(expected, true, out int gone) ? Math.Max(0, expected - gone) : expected;
        if (spec.MinAvailable is not { } least) return 0;
        return least.TryScale(expected, true, out int wanted) ? wanted : expected;
    }

    /// <summary>Adds up the replicas that the pods' controllers request. Returns why they are not known, or null.</summary>
    private static string? CountReplicas(IView view, List<Stored<Pod>> pods, out int sum)
    {
        var counted = new HashSet<string>(StringComparer.Ordinal);
        sum = 0;
        foreach (var pod in pods.Where(pod => OwnerFacts.ControllerOf(pod.Value) is not null))
        {
            if (OwnerOf(view, pod) is not { } owner) return $"found no controllers for pod \"{pod.Key.Name}\"";
            // During an update, a Deployment has several ReplicaSets. So use the Deployment's number.
            if (owner is Stored<ReplicaSet> && OwnerOf(view, owner) is Stored<Deployment> deployment) owner = deployment;
            if (!counted.Add(owner.Uid)) continue;
            if (Wanted(view, owner) is not { } replicas) return $"{owner.Key.Resource} does not implement the scale subresource";
            sum = int.CreateSaturating((long)sum + replicas);
        }
        return null;
    }

    /// <summary>Without the expected number, each eviction would make room for the next one.</summary>
    private static Plan AllowNone(PlanBuilder plan, Stored<PodDisruptionBudget> stored, string error)
    {
        var (budget, status) = (stored.Value, stored.Value.Status);
        var failure =
            Allowance(budget, false) with { Reason = "SyncFailed", Message = error, ObservedGeneration = status.ObservedGeneration };
        status = status with { DisruptionsAllowed = 0, Conditions = status.Conditions.With(failure, plan.Time) };
        plan.Replace(stored, budget with { Status = status });
        plan.Tell(stored, EventWriting.Warning, "CalculateExpectedPodCountFailed",
            $"Failed to calculate the number of expected pods: {error}");
        return plan.Build();
    }

    private static Stored? OwnerOf(IView view, Stored owned) =>
        OwnerFacts.ControllerOf(owned.Object!) is { } reference && view.FindUid(reference.Uid) is { } owner
            && owner.Key.Namespace == owned.Key.Namespace ? owner : null;

    private static int? Wanted(IView view, Stored? owner) => Scalable.Of(view, owner)?.Replicas.Wanted;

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
