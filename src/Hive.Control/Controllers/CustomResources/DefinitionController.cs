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
        var (accepted, conflict) = AcceptNames(view, stored);
        bool established = conflict is null
            || status.Conditions.Find(CustomResourceDefinitionConditionType.Established)?.Status == ConditionStatus.True;
        var conditions = status.Conditions
            .With(Condition(CustomResourceDefinitionConditionType.NamesAccepted, conflict is null,
                conflict?.Reason ?? "NoConflicts", conflict?.Message ?? "no conflicts found"), now)
            .With(Condition(CustomResourceDefinitionConditionType.Established, established,
                established ? "InitialNamesAccepted" : "NotAccepted",
                established ? "the initial names have been accepted" : "not all names are accepted"), now);
        string storage = spec.Versions.First(version => version.Storage).Name;
        return status with
        {
            Conditions = conditions,
            AcceptedNames = accepted,
            StoredVersions = status.StoredVersions.Contains(storage) ? status.StoredVersions : [.. status.StoredVersions, storage],
        };
    }

    /// <summary>
    /// Accepts each name that is free, and returns the last conflict. Within a group, a name belongs to
    /// the resource that used it first.
    /// </summary>
    private static (CustomResourceDefinitionNames Accepted, (string Reason, string Message)? Conflict) AcceptNames(
        IView view, Stored<CustomResourceDefinition> stored)
    {
        var (group, wanted, had) = (stored.Value.Spec.Group, stored.Value.Spec.Names, stored.Value.Status.AcceptedNames);
        var builtIn = KindCatalog.BuiltIn.All.Where(kind => kind.Group == group).ToArray();
        var others = view.All<CustomResourceDefinition>().Where(other => other.Key != stored.Key && other.Value.Spec.Group == group)
            .Select(other => other.Value.Status.AcceptedNames).ToArray();
        string[] kinds = [.. builtIn.Select(kind => kind.Kind), .. others.SelectMany(names => new[] { names.Kind, names.ListKind })];
        string[] resources = [.. builtIn.Select(kind => kind.Plural),
            .. others.SelectMany(names => names.ShortNames.Concat([names.Plural, names.Singular]))];
        (string, string)? conflict = null;
        var accepted = wanted with
        {
            Plural = Choose("PluralConflict", resources, wanted.Plural).Plural,
            Singular = Choose("SingularConflict", resources, wanted.Singular).Singular,
            ShortNames = Choose("ShortNamesConflict", resources, wanted.ShortNames).ShortNames,
            Kind = Choose("KindConflict", kinds, wanted.Kind).Kind,
            ListKind = Choose("ListKindConflict", kinds, wanted.ListKind).ListKind,
        };
        return (accepted, conflict);

        CustomResourceDefinitionNames Choose(string reason, string[] taken, params IReadOnlyList<string> names)
        {
            if (names.FirstOrDefault(name => name.Length > 0 && taken.Contains(name)) is not { } used) return wanted;
            conflict = (reason, $"\"{used}\" is already in use");
            return had;
        }
    }

    private static CustomResourceDefinitionCondition Condition(string type, bool holds, string reason, string message) => new()
    {
        Type = type,
        Status = Conditions.StatusOf(holds),
        Reason = reason,
        Message = message,
    };
}
