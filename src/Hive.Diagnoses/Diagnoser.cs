namespace Hive.Diagnoses;

/// <summary>Runs all rules, and turns what they find into diagnoses.</summary>
public static class Diagnoser
{
    /// <summary>Examines all that the caller may read.</summary>
    /// <param name="space">Only this namespace. Empty for the whole cluster.</param>
    public static Report Examine(ClusterView cluster, ITimeline timeline, string space = "")
    {
        NamespaceView[] spaces = space.Length > 0 ? [cluster.In(space)] : [.. cluster.Namespaces()];
        List<Trouble> troubles = Confirmed(cluster, timeline, Find(cluster, spaces, space.Length == 0));
        var notes = new List<string>();
        bool seesPods = spaces.Any(one => one.MayList<Pod>());
        if (!seesPods) notes.Add($"You may not list pods {(space.Length > 0 ? $"in {space}" : "in any namespace")}.");
        else if (space.Length == 0 && !cluster.MayList(KindOf<Pod>.Definition, "")) notes.Add("Only namespaces that you may read count.");
        int starting = troubles.Count > 0 ? 0 : spaces.Sum(one => one.All<Pod>().Count(PodStates.IsAwaited));
        if (starting > 0) notes.Add($"{Words.Count(starting, "pod")} not ready yet, without a sign of failure.");
        return Explain(cluster, timeline, troubles, seesPods ? Health.Healthy : Health.Unknown, notes);
    }

    /// <summary>Finds the troubles that affect one object, or that it causes.</summary>
    public static Report Examine(ClusterView cluster, ITimeline timeline, HiveObject subject)
    {
        cluster.Asked = subject;
        if (subject is Namespace) return Examine(cluster, timeline, subject.Name);
        ObjectName name = cluster.NameOf(subject);
        bool isGlobal = name.Namespace.Length == 0;
        List<Trouble> troubles = Find(cluster, isGlobal ? [.. cluster.Namespaces()] : [cluster.In(name.Namespace)], isGlobal);
        troubles = Confirmed(cluster, timeline, troubles.Where(trouble => trouble.Concerns(name)));
        (Health health, string note) = troubles.Count > 0 ? (Health.Troubled, "") : Wellbeing.Of(cluster, subject);
        return Explain(cluster, timeline, troubles, health, note.Length > 0 ? [note] : []);
    }

    /// <summary>The diagnoses that a plan causes. Both views must have <see cref="ClusterView.IsPlan"/>.</summary>
    public static IReadOnlyList<Diagnosis> Caused(ClusterView before, ClusterView after)
    {
        var known = new HashSet<string>(Find(before, [.. before.Namespaces()], true).Select(one => one.Id), StringComparer.Ordinal);
        return [.. Find(after, [.. after.Namespaces()], true).Where(trouble => !known.Contains(trouble.Id))
            // That a lost node is down with its daemons is the question of a plan, not its answer.
            .Where(trouble => trouble is not { Finding.Rule: NodeRule.NotReady, Subject.Resource: "nodes" or "daemonsets" })
            .Select(trouble => Of(after, trouble, Blame.Nobody) with { Summary = $"would {trouble.Finding.Would}" })];
    }

    private static List<Trouble> Confirmed(ClusterView cluster, ITimeline timeline, IEnumerable<Trouble> troubles) =>
        [.. troubles.Where(one => !one.Finding.NeedsChange || one.Finding.Blame(new(cluster, timeline, one)).Since is not null)];

    private static List<Trouble> Find(ClusterView cluster, NamespaceView[] spaces, bool withCluster)
    {
        List<Trouble> all = withCluster ? [.. RuleCatalog.OfCluster.SelectMany(rule => rule(cluster))] : [];
        foreach (NamespaceView space in spaces)
        {
            List<Trouble> found = space.Found;
            found.Clear();
            foreach (NamespaceRule rule in RuleCatalog.OfNamespaces)
            {
                Trouble[] more = [.. rule(space)];
                found.AddRange(more);
                // Whatever else fails in a namespace that is being deleted is an effect of that.
                if (space.IsEnding) break;
            }
            Dependents.Add(space, found);
            all.AddRange(found);
        }
        return cluster.IsPlan ? all : JoinByNode(cluster, all);
    }

    /// <summary>A node that is not ready is one trouble, whatever ran on it.</summary>
    private static List<Trouble> JoinByNode(ClusterView cluster, List<Trouble> all) =>
    [
        .. all.Where(trouble => trouble.Finding.Rule == NodeRule.NotReady).GroupBy(trouble => trouble.Finding.Root!).Select(node =>
            NodeRule.Lost(cluster, cluster.Find<Node>("", node.Key.Name)!)! with
            {
                Pods = [.. node.SelectMany(trouble => trouble.Pods)],
                Affected = [.. node.SelectMany(trouble => trouble.Affected.Prepend(trouble.Subject)).Where(name => name != node.Key)],
            }),
        .. all.Where(trouble => trouble.Finding.Rule != NodeRule.NotReady),
    ];

    internal static Report Explain(ClusterView cluster, ITimeline timeline, List<Trouble> troubles, Health otherwise, List<string> notes)
    {
        if (troubles.Count > DiagnosisLimits.Troubles)
        {
            notes.Add($"{troubles.Count - DiagnosisLimits.Troubles} more troubles are left out. Ask about one namespace or one object.");
        }
        Diagnosis[] diagnoses =
        [
            .. troubles.Take(DiagnosisLimits.Troubles)
                .Select(trouble => (trouble.Finding, Own: Of(cluster, trouble, trouble.Finding.Blame(new(cluster, timeline, trouble)))))
                .GroupBy(one => (one.Finding.Rule, Root: one.Finding.Root ?? one.Own.Subject, one.Finding.Key, one.Own.Undo))
                .Select(same => Join(same.Key.Root, same.Key.Key, [.. same.Select(one => one.Own)])),
        ];
        return new Report(diagnoses, diagnoses.Length > 0 ? Health.Troubled : otherwise, string.Join(' ', notes), cluster.Unreadable);
    }

    /// <summary>Names one cause once, if several objects suffer from it.</summary>
    private static Diagnosis Join(ObjectName root, string key, Diagnosis[] same) => same.Length == 1 ? same[0] : same[0] with
    {
        Id = $"{same[0].Rule}:{root.Namespace}/{root}:{key}:{same[0].Undo?.Revision}",
        Subject = root,
        Summary = $"holds up {Words.List(same.Select(one => $"{one.Subject}"))}",
        Affected = Ordered(same.SelectMany(one => one.Affected.Prepend(one.Subject)), root),
        Since = same.All(one => one.Since?.Revision == same[0].Since?.Revision) ? same[0].Since : null,
    };

    private static Diagnosis Of(ClusterView cluster, Trouble trouble, Blame blame) =>
        new(trouble.Id, trouble.Finding.Rule, trouble.Subject, trouble.Summary, trouble.Finding.Cause, trouble.Finding.Remedy)
        {
            Evidence = [.. trouble.Finding.Evidence, .. blame.Evidence],
            Affected = Ordered(trouble.Affected.Concat(trouble.Pods.Select(cluster.NameOf)), trouble.Subject),
            Since = blame.Since,
            Undo = blame.Undo,
        };

    private static ObjectName[] Ordered(IEnumerable<ObjectName> names, ObjectName subject) =>
        [.. names.Where(name => name != subject).Distinct().OrderBy(name => name.Resource == "pods")];
}
