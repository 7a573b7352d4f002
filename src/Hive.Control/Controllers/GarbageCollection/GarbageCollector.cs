using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Deletes objects whose owners are gone, and implements foreground and orphaning deletion. Uses
/// only metadata, so it works for every kind. An owner counts as gone only if its kind is known and
/// no object has its UID. So nothing is deleted because of missing information.
/// </summary>
public sealed class GarbageCollector : IController
{
    private enum OwnerState : byte { Solid, Gone, Waiting }

    public string Name => "garbage-collector";

    public Priority Priority => Priority.Housekeeping;

    public IReadOnlyList<Watch> Watches => [Watch.Every(WakeRelated), new(Resources.Of<CustomResourceDefinition>(), WakeDefined)];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find(key) is not { Outline: not null } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        if (stored.IsTerminating)
        {
            if (Has(stored, Deletion.OrphanFinalizer)) LetDependentsGo(view, plan, stored);
            else if (Has(stored, Deletion.ForegroundFinalizer)) DeleteDependentsFirst(view, plan, stored);
        }
        else if (stored.Metadata.OwnerReferences.Count > 0)
        {
            JudgeOwners(view, plan, stored);
        }
        return plan.Build();
    }

    /// <summary>Wakes the object, its dependents, and owners that may wait for it.</summary>
    private static void WakeRelated(in Change change, IView view, IWakeList wake)
    {
        if (change.After is { } after && (after.Metadata.OwnerReferences.Count > 0 || IsHeld(after))) wake.Add(change.Key);
        foreach (var side in (ReadOnlySpan<Stored?>)[change.Before, change.After])
        {
            if (side is null) continue;
            // The object as an owner: check its dependents again when it is created, marked for deletion, or deleted.
            bool moved = change.Before is null || change.After is null || change.Before.Uid != change.After.Uid
                || IsHeld(change.Before) != IsHeld(change.After)
                || change.Before.IsTerminating != change.After.IsTerminating;
            if (moved && side.Uid.Length > 0)
            {
                foreach (var dependent in view.OwnedBy(side.Uid)) wake.Add(dependent.Key);
            }
            // The object as a dependent: check owners that may wait for it.
            foreach (var owner in side.Metadata.OwnerReferences)
            {
                if (view.FindUid(owner.Uid) is { } stored && IsHeld(stored)) wake.Add(stored.Key);
            }
        }
    }

    private static void JudgeOwners(IView view, PlanBuilder plan, Stored stored)
    {
        var owners = stored.Metadata.OwnerReferences;
        var states = owners.Select(owner => StateOf(view, stored, owner)).ToList();
        foreach (var owner in owners)
        {
            if (view.FindUid(owner.Uid)?.Key.Namespace is not { Length: > 0 } space || space == stored.Key.Namespace) continue;
            plan.TellOnce(stored, EventWriting.Warning, "OwnerRefInvalidNamespace",
                $"ownerRef [{owner.ApiVersion}/{owner.Kind}, name: {owner.Name}] does not exist in namespace \"{stored.Key.Namespace}\"");
        }
        if (states.TrueForAll(state => state == OwnerState.Solid)) return;
        for (int i = 0; i < owners.Count; i++) PinOwner(view, plan, stored, owners[i]);
        if (states.Contains(OwnerState.Solid))
        {
            // At least one owner exists, so only the references to the others are removed.
            plan.Replace(stored, WithMetadata(stored, stored.Metadata with
            {
                OwnerReferences = [.. owners.Where((_, i) => states[i] == OwnerState.Solid)],
            }));
            return;
        }
        bool blocksSomeone = view.OwnedBy(stored.Uid).Any(dependent => Blocks(dependent, stored.Uid));
        if (states.Contains(OwnerState.Waiting) && blocksSomeone) DeleteInForeground(plan, stored);
        else plan.Delete(stored);
    }

    private static OwnerState StateOf(IView view, Stored dependent, OwnerReference reference)
    {
        if (reference.Uid.Length == 0 || IsUnresolvable(view, dependent, reference)) return OwnerState.Solid;
        if (view.FindUid(reference.Uid) is { } owner)
        {
            bool sameScope = owner.Key.Namespace.Length == 0
                || string.Equals(owner.Key.Namespace, dependent.Key.Namespace, StringComparison.Ordinal);
            if (!sameScope) return OwnerState.Gone;
            return owner.IsTerminating && Has(owner, Deletion.ForegroundFinalizer) ? OwnerState.Waiting : OwnerState.Solid;
        }
        return view.TryFindResource(reference.ApiVersion, reference.Kind, out _, out _) ? OwnerState.Gone : OwnerState.Solid;
    }

    /// <summary>True if a cluster-wide object names an owner of a kind with namespaces. Kubernetes never collects it.</summary>
    private static bool IsUnresolvable(IView view, Stored dependent, OwnerReference reference) => dependent.Key.Namespace.Length == 0
        && view.TryFindResource(reference.ApiVersion, reference.Kind, out _, out bool namespaced) && namespaced;

    /// <summary>Wakes the dependents of a kind that has just become known, because their owners may be gone.</summary>
    private static void WakeDefined(in Change change, IView view, IWakeList wake)
    {
        if (change.Was<CustomResourceDefinition>() is not { } before || change.Is<CustomResourceDefinition>() is not { } after) return;
        string kind = after.ServedKind();
        if (before.ServedKind() == kind) return;
        foreach (var stored in view.All<Namespace>().Select(space => space.Key.Name).Prepend("").SelectMany(view.InNamespace))
        {
            if (stored.Metadata.OwnerReferences.Any(owner => owner.Kind == kind)) wake.Add(stored.Key);
        }
    }

    /// <summary>The decision about an owner is valid only while its key does not change.</summary>
    private static void PinOwner(IView view, PlanBuilder plan, Stored dependent, OwnerReference reference)
    {
        if (view.FindUid(reference.Uid) is { } present) plan.Pin(present.Key);
        else if (view.TryFindResource(reference.ApiVersion, reference.Kind, out string resource, out bool namespaced))
            plan.Pin(new ObjectKey(resource, namespaced ? dependent.Key.Namespace : "", reference.Name));
    }

    private static void DeleteDependentsFirst(IView view, PlanBuilder plan, Stored owner)
    {
        // Dependents delete themselves when they see that their owner waits. Each deletion is a separate transaction and
        // considers all owners of that dependent.
        bool blocked = view.OwnedBy(owner.Uid).Any(dependent => Blocks(dependent, owner.Uid));
        if (!blocked || WaitsForItself(view, owner)) DropFinalizer(plan, owner, Deletion.ForegroundFinalizer);
    }

    /// <summary>
    /// True if the owner is part of a cycle: the objects for which it waits also wait for it,
    /// directly or indirectly. Then none of them could be deleted first, so each may be deleted.
    /// </summary>
    private static bool WaitsForItself(IView view, Stored owner)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var next = new Stack<Stored>([owner]);
        bool inCircle = false;
        while (next.TryPop(out var waiting))
        {
            bool waits = false;
            foreach (var dependent in view.OwnedBy(waiting.Uid))
            {
                if (!Blocks(dependent, waiting.Uid)) continue;
                if (!dependent.IsTerminating || !Has(dependent, Deletion.ForegroundFinalizer)) return false;
                waits = true;
                inCircle |= dependent.Uid == owner.Uid;
                if (seen.Add(dependent.Uid)) next.Push(dependent);
            }
            if (!waits) return false;
        }
        return inCircle;
    }

    private static void LetDependentsGo(IView view, PlanBuilder plan, Stored owner)
    {
        bool left = false;
        foreach (var dependent in view.OwnedBy(owner.Uid))
        {
            if (plan.IsFull)
            {
                left = true;
                break;
            }
            var others = dependent.Metadata.OwnerReferences.Where(
                reference => !string.Equals(reference.Uid, owner.Uid, StringComparison.Ordinal));
            plan.Replace(dependent, WithMetadata(dependent, dependent.Metadata with { OwnerReferences = [.. others] }));
        }
        if (left) plan.LookAgainNow();
        else DropFinalizer(plan, owner, Deletion.OrphanFinalizer);
    }

    private static void DeleteInForeground(PlanBuilder plan, Stored stored) =>
        plan.Replace(stored, Deletion.Request(stored.Object!, new DeleteOptions
        {
            PropagationPolicy = DeletionPropagation.Foreground,
        }, plan.Time));

    /// <summary>
    /// If this was the last finalizer of an object that is being deleted, the object is deleted,
    /// too.
    /// </summary>
    private static void DropFinalizer(PlanBuilder plan, Stored stored, string finalizer)
    {
        var released = WithMetadata(stored, stored.Metadata with
        {
            Finalizers = [.. stored.Metadata.Finalizers.Where(name => name != finalizer)],
        });
        if (Deletion.IsDue(Deletion.Request(released, new DeleteOptions(), plan.Time))) plan.Remove(stored);
        else plan.Replace(stored, released);
    }

    private static bool Blocks(Stored dependent, string ownerUid)
    {
        foreach (var reference in dependent.Metadata.OwnerReferences)
        {
            if (string.Equals(reference.Uid, ownerUid, StringComparison.Ordinal)) return reference.BlockOwnerDeletion == true;
        }
        return false;
    }

    private static bool IsHeld(Stored stored) =>
        stored.IsTerminating && (Has(stored, Deletion.ForegroundFinalizer) || Has(stored, Deletion.OrphanFinalizer));

    private static bool Has(Stored stored, string finalizer) => stored.Metadata.Finalizers.Contains(finalizer, StringComparer.Ordinal);

    private static HiveObject WithMetadata(Stored stored, ObjectMeta metadata) => stored.Object! with { Metadata = metadata };
}
