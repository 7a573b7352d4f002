using Hive.Objects.Contracts;

namespace Hive.Diagnoses;

/// <summary>A node reports that it lacks network rules of a Service, a policy or a pod's host port.</summary>
internal static class RefusedRulesRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (var reports in space.Cluster.Sights.RefusedIn(space).GroupBy(one => (one.Rule.Owner, one.Rule.Reason)))
        {
            (RuleOwner owner, RuleRefusal reason) = reports.Key;
            if (Find(space, owner) is not { } name) continue;
            if (reason == RuleRefusal.PortTaken && IsNamedByBalancerRule(space, owner)) continue;
            string cause = $"on {Words.List(reports.Select(one => one.Node))}, {Words.Quote(reports.First().Rule.Text)}";
            yield return new Trouble(name, SymptomOf(owner, reason), new Finding("network-rules", cause, RemedyOf(reason))
            {
                Key = $"{reason}",
                Blame = past => past.Newest(past.Changed(name, change => Fields.Touches(change, ".spec")) ?? past.Created(name)),
            });
        }
    }

    /// <summary>Returns null if the object is gone, or if the caller may not read it.</summary>
    private static ObjectName? Find(NamespaceView space, RuleOwner owner) => owner.Kind switch
    {
        nameof(Service) => Find<Service>(space, owner.Name),
        nameof(Pod) => Find<Pod>(space, owner.Name),
        nameof(NetworkPolicy) => Find<NetworkPolicy>(space, owner.Name),
        _ => null,
    };

    private static ObjectName? Find<T>(NamespaceView space, string name) where T : HiveObject, new() =>
        space.Find<T>(name) is null ? null : ClusterView.NameOf<T>(space.Name, name);

    private static bool IsNamedByBalancerRule(NamespaceView space, RuleOwner owner) => owner.Kind == nameof(Service)
        && LoadBalancerRule.FindLackingPort(space, space.Find<Service>(owner.Name)!) is not null;

    private static string SymptomOf(RuleOwner owner, RuleRefusal reason)
    {
        if (owner.Kind == nameof(NetworkPolicy)) return "allows its pods nothing";
        return reason == RuleRefusal.PortTaken ? "does not get a port" : "gets no calls";
    }

    private static string RemedyOf(RuleRefusal reason) => reason switch
    {
        RuleRefusal.PortTaken => "Choose another port or address.",
        RuleRefusal.TooManyRules => "Shorten its lists, or move it to another namespace.",
        _ => "Undo its last change. If the cause lies in the machine, remove it, and restart the drone.",
    };
}
