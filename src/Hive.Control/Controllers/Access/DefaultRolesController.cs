using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Stores Kubernetes' default cluster roles and bindings, and updates the rules of aggregated
/// cluster roles. Authorization does not depend on this, because it contains the defaults and the
/// aggregation itself (<see cref="DefaultRoles"/>). This controller makes them visible.
/// </summary>
public sealed class DefaultRolesController : IController
{
    private static readonly string Roles = Resources.Of<ClusterRole>(), Bindings = Resources.Of<ClusterRoleBinding>();

    /// <summary>
    /// One key for all roles. There are only few, and an aggregated role may depend on any of them.
    /// </summary>
    private static readonly ObjectKey All = new(Roles, "", "");

    /// <summary>Owns no fields, because add-ons apply roles that Hive has by default, such as that of metrics-server.</summary>
    private static readonly ControllerWriter OfDefaults = ControllerWriter.ApiServer with { Manager = "" };

    public string Name => "clusterrole-aggregation-controller";

    public Priority Priority => Priority.Housekeeping;

    public void Begin(IView view, IWakeList wake) => wake.Add(All);

    public IReadOnlyList<Watch> Watches => [Watch.Fixed(Roles, All), Watch.Fixed(Bindings, All)];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name) { IsDivisible = true, Writer = OfDefaults };
        KeepRoles(view, plan);
        KeepBindings(view, plan);
        if (plan.IsFull) plan.LookAgainNow();
        return plan.Build();
    }

    private static void KeepRoles(IView view, PlanBuilder plan)
    {
        var stored = view.All<ClusterRole>().ToDictionary(role => role.Key.Name, StringComparer.Ordinal);
        var defaults = DefaultRoles.Roles.ToDictionary(role => role.Metadata.Name, StringComparer.Ordinal);
        ClusterRole[] wanted = [.. stored.Values.Select(role => role.Value)
            .Select(role => defaults.TryGetValue(role.Metadata.Name, out var known) ? Updated(role, known) : role)];
        wanted = [.. DefaultRoles.Complete(wanted)];
        foreach (var role in wanted.OrderBy(role => role.Metadata.Name, StringComparer.Ordinal))
        {
            if (plan.IsFull) return;
            var complete = role.AggregationRule is null ? role : role with { Rules = RoleAggregation.RulesOf(role, wanted) };
            if (!stored.TryGetValue(role.Metadata.Name, out var present)) plan.Create(complete);
            else if (!present.IsTerminating) Update(plan, present, complete);
        }
    }

    private static void Update(PlanBuilder plan, Stored<ClusterRole> present, ClusterRole complete)
    {
        bool isAggregation = complete.AggregationRule is not null && complete.Metadata.Labels.Equals(present.Metadata.Labels);
        if (isAggregation) plan.Writer = ControllerWriter.Account(ControllerManagers.RoleAggregation, ControllerManagers.RoleAggregation);
        plan.Replace(present, complete);
        plan.Writer = OfDefaults;
    }

    private static void KeepBindings(IView view, PlanBuilder plan)
    {
        foreach (var binding in DefaultRoles.Bindings)
        {
            if (plan.IsFull) return;
            var present = view.Find<ClusterRoleBinding>("", binding.Metadata.Name);
            if (present is null) plan.Create(binding);
            else if (!present.IsTerminating && FollowsDefaults(present.Value))
            {
                plan.Replace(present, present.Value with { Subjects = [.. present.Value.Subjects.Union(binding.Subjects)] });
            }
        }
    }

    /// <summary>
    /// Adds the rules and labels of a newer version to a stored default role. Keeps what
    /// administrators have added.
    /// </summary>
    private static ClusterRole Updated(ClusterRole stored, ClusterRole known)
    {
        if (!FollowsDefaults(stored)) return stored;
        var labels = StringMap.FromPairs([.. known.Metadata.Labels, .. stored.Metadata.Labels]);
        var rules = stored.AggregationRule is not null
            ? stored.Rules
            : [.. stored.Rules, .. known.Rules.Where(rule => !stored.Rules.Any(own => RoleAggregation.Same(own, rule)))];
        return stored with { Metadata = stored.Metadata with { Labels = labels }, Rules = rules };
    }

    private static bool FollowsDefaults(HiveObject value) => value.Metadata.Annotations.Get(DefaultRoles.AutoUpdate) != "false";
}
