using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Creates the system namespaces, and empties namespaces that are being deleted. Such a namespace
/// is Terminating until nothing is left in it. Then its finalizer is removed, and the namespace
/// disappears.
/// </summary>
public sealed class NamespaceController : IController
{
    /// <summary>These namespaces always exist. They are created again if they are deleted.</summary>
    public static readonly string[] SystemNamespaces = ["default", "kube-node-lease", "kube-public", "kube-system"];

    public string Name => "namespace-controller";

    public Priority Priority => Priority.User;

    public void Begin(IView view, IWakeList wake)
    {
        foreach (string name in SystemNamespaces) wake.Add(KeyOf(name));
    }

    public IReadOnlyList<Watch> Watches => [Watch.Own(Resources.Namespaces), Watch.Every(WakeLeaving)];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name) { IsDivisible = true };
        if (view.Find<Namespace>(key) is not { } stored)
        {
            if (SystemNamespaces.Contains(key.Name, StringComparer.Ordinal)) plan.Create(Fresh(key.Name));
        }
        else if (stored.IsTerminating)
        {
            Empty(view, plan, stored, now);
        }
        return plan.Build();
    }

    /// <summary>Wakes the namespace of the object if it is being deleted.</summary>
    private static void WakeLeaving(in Change change, IView view, IWakeList wake)
    {
        if (change.Key.Namespace.Length > 0 && view.Find(KeyOf(change.Key.Namespace)) is { IsTerminating: true } leaving)
        {
            wake.Add(leaving.Key);
        }
    }

    private static void Empty(IView view, PlanBuilder plan, Stored<Namespace> stored, Stamp now)
    {
        bool remains = false, requested = false;
        var held = new SortedSet<string>(StringComparer.Ordinal);
        // One error for each resource, as in Kubernetes.
        var errors = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var content in view.InNamespace(stored.Key.Name))
        {
            remains = true;
            held.UnionWith(content.Metadata.Finalizers);
            if (view.Refusals.TryGetValue(content.Key, out var refused))
            {
                errors.TryAdd(content.Key.Resource, $"{content.Key.Resource} \"{content.Key.Name}\": {refused.Message}");
                continue;
            }
            if (plan.IsFull)
            {
                plan.LookAgainNow();
                break;
            }
            if (plan.Delete(content) != DeletionResult.AlreadyRequested) requested = true;
        }
        if (errors.Count > 0) plan.LookAgain(now.Log + PlanBuilder.RefusedAgainAfter);
        if (remains)
        {
            var conditions = stored.Value.Status.Conditions.With(Remaining(held), plan.Time);
            // An earlier error stays until webhooks have answered about the deletions that are requested now.
            bool failed = conditions.Any(condition =>
                condition is { Type: NamespaceConditionType.NamespaceDeletionContentFailure, Status: ConditionStatus.True });
            if (errors.Count > 0 || (failed && !requested)) conditions = conditions.With(Failure(errors.Values), plan.Time);
            plan.Replace(stored, stored.Value with
            {
                Status = stored.Value.Status with { Phase = NamespacePhase.Terminating, Conditions = conditions },
            });
            return;
        }
        if (stored.Metadata.Finalizers.Count == 0) plan.Remove(stored);
        else
        {
            plan.Replace(stored, stored.Value with
            {
                Spec = new NamespaceSpec(),
                Status = stored.Value.Status with { Phase = NamespacePhase.Terminating },
            });
        }
    }

    /// <summary>
    /// Describes what is left in the namespace, without numbers. With numbers, the condition would
    /// have to be written at every step.
    /// </summary>
    private static NamespaceCondition Remaining(SortedSet<string> held) => new()
    {
        Type = held.Count > 0 ? NamespaceConditionType.NamespaceFinalizersRemaining : NamespaceConditionType.NamespaceContentRemaining,
        Status = ConditionStatus.True,
        Reason = held.Count > 0 ? "SomeFinalizersRemain" : "SomeResourcesRemain",
        Message = held.Count > 0
            ? $"Some content in the namespace has finalizers remaining: {string.Join(", ", held)}"
            : "Some resources are remaining in the namespace.",
    };

    /// <summary>Says which deletions were refused, and by what.</summary>
    private static NamespaceCondition Failure(IReadOnlyCollection<string> errors) => new()
    {
        Type = NamespaceConditionType.NamespaceDeletionContentFailure,
        Status = Conditions.StatusOf(errors.Count > 0),
        Reason = errors.Count > 0 ? "ContentDeletionFailed" : "ContentDeleted",
        Message = errors.Count > 0
            ? $"Failed to delete all resource types, {errors.Count} remaining: {string.Join(", ", errors)}"
            : "All content successfully deleted, may be waiting on finalization",
    };

    private static Namespace Fresh(string name) => new()
    {
        Metadata = new ObjectMeta { Name = name, Labels = StringMap.Of(("kubernetes.io/metadata.name", name)) },
        Spec = new NamespaceSpec { Finalizers = [FinalizerName.Kubernetes] },
        Status = new NamespaceStatus { Phase = NamespacePhase.Active },
    };

    private static ObjectKey KeyOf(string name) => new(Resources.Namespaces, "", name);
}
