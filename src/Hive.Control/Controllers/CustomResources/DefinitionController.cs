using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Accepts the names of custom resources and marks them as established, so that API servers serve
/// them. If a definition is being deleted, deletes all of its objects first.
/// </summary>
public sealed class DefinitionController : IController
{
    public string Name => "customresourcedefinition-controller";

    public Priority Priority => Priority.User;

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.Of<CustomResourceDefinition>(), static (in _, view, wake) =>
        {
            // If a definition releases a name, another one may be able to use it.
            foreach (var definition in view.All<CustomResourceDefinition>()) wake.Add(definition.Key);
        }),
        Watch.Every(WakeLeaving),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<CustomResourceDefinition>(key) is not { } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name) { IsDivisible = true };
        if (stored.IsTerminating) Empty(view, plan, stored);
        else plan.Replace(stored, stored.Value with { Status = Judge(view, stored, plan.Time) });
        return plan.Build();
    }

    /// <summary>
    /// Wakes the definition of a deleted custom object if the definition is being deleted, too.
    /// </summary>
    private static void WakeLeaving(in Change change, IView view, IWakeList wake)
    {
        if (change.Before is not Stored<CustomObject> || change.After is not null) return;
        if (view.Find(new ObjectKey(Resources.Of<CustomResourceDefinition>(), "", change.Key.Resource)) is { IsTerminating: true } leaving)
        {
            wake.Add(leaving.Key);
        }
    }

    private static void Empty(IView view, PlanBuilder plan, Stored<CustomResourceDefinition> stored)
    {
        var finalizers = stored.Metadata.Finalizers;
        if (!finalizers.Contains(Deletion.CustomResourceFinalizer)) return;
        bool any = false;
        foreach (var item in view.AllOf(stored.Key.Name))
        {
            any = true;
            if (plan.IsFull)
            {
                plan.LookAgainNow();
                return;
            }
            plan.Delete(item);
        }
        if (any) return;
        var released = stored.Value with
        {
            Metadata = stored.Metadata with { Finalizers = [.. finalizers.Where(name => name != Deletion.CustomResourceFinalizer)] },
        };
        if (Deletion.IsDue(released)) plan.Remove(stored);
        else plan.Replace(stored, released);
    }

    private static CustomResourceDefinitionStatus Judge(IView view, Stored<CustomResourceDefinition> stored, Time now)
    {
        var (spec, status) = (stored.Value.Spec, stored.Value.Status);
        string? conflict = Conflict(view, stored);
        bool established = conflict is null
            || status.Conditions.Find(CustomResourceDefinitionConditionType.Established)?.Status == ConditionStatus.True;
        var conditions = status.Conditions
            .With(Condition(CustomResourceDefinitionConditionType.NamesAccepted, conflict is null,
                conflict is null ? "NoConflicts" : "NamesConflict", conflict ?? "no conflicts found"), now)
            .With(Condition(CustomResourceDefinitionConditionType.Established, established,
                established ? "InitialNamesAccepted" : "NotAccepted",
                established ? "the initial names have been accepted" : "not all names are accepted"), now);
        string storage = spec.Versions.First(version => version.Storage).Name;
        return status with
        {
            Conditions = conditions,
            AcceptedNames = conflict is null ? spec.Names : status.AcceptedNames,
            StoredVersions = status.StoredVersions.Contains(storage) ? status.StoredVersions : [.. status.StoredVersions, storage],
        };
    }

    /// <summary>
    /// Returns the problem with the names, or null. Within a group, each name belongs to the
    /// resource that used it first.
    /// </summary>
    private static string? Conflict(IView view, Stored<CustomResourceDefinition> stored)
    {
        var names = stored.Value.Spec.Names;
        foreach (var kind in KindCatalog.BuiltIn.All.Where(kind => kind.Group == stored.Value.Spec.Group))
        {
            if (kind.Plural == names.Plural || kind.Kind == names.Kind) return $"\"{names.Plural}\" is already in use";
        }
        foreach (var other in view.All<CustomResourceDefinition>())
        {
            if (other.Key == stored.Key || other.Value.Spec.Group != stored.Value.Spec.Group) continue;
            var taken = other.Value.Status.AcceptedNames;
            if (taken.Plural.Length == 0) continue;
            string[] resources = [taken.Plural, taken.Singular, .. taken.ShortNames];
            foreach (string name in (string[])[names.Plural, names.Singular, .. names.ShortNames])
            {
                if (resources.Contains(name)) return $"\"{name}\" is already in use";
            }
            if (taken.Kind == names.Kind || taken.ListKind == names.Kind) return $"\"{names.Kind}\" is already in use";
        }
        return null;
    }

    private static CustomResourceDefinitionCondition Condition(string type, bool holds, string reason, string message) => new()
    {
        Type = type,
        Status = Conditions.StatusOf(holds),
        Reason = reason,
        Message = message,
    };
}
