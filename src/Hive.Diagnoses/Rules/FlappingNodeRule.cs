namespace Hive.Diagnoses;

/// <summary>A node is ready now, but was lost a moment ago, or again and again. Planned restarts do not count.</summary>
internal static class FlappingNodeRule
{
    private const int ManyLosses = 3;
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(10), Recently = TimeSpan.FromMinutes(2);

    public static IEnumerable<Trouble> Examine(ClusterView cluster)
    {
        if (cluster.Past is not { } past) yield break;
        ILookup<string, TimelineEntry>? losses = null;
        foreach (Node node in cluster.Each(cluster.All<Node>()).Where(NodeReadiness.IsReady))
        {
            TimeSpan back = cluster.Age(node.Status.Conditions.Find("Ready")!.LastTransitionTime);
            if (back > Recently) continue;
            losses ??= LossesOf(cluster, past).ToLookup(entry => entry.Subject!.Name);
            int count = losses[node.Name].Count(loss => loss.Summary != NodeAbsences.Announced);
            if (count == 0) continue;
            string cause = $"node {node.Name} was lost {Words.Count(count, "time")} in the last {Words.Span(Window)}";
            Finding finding = count >= ManyLosses
                ? new Finding("node-flapping", cause, "Check its cable, its power and its load, and that no other machine has its address.")
                : new Finding("node-was-lost", cause, "Check its power and its network.") { Severity = Severity.Warning };
            yield return new Trouble(cluster.NameOf(node), $"back for {Words.Span(back)}", finding);
        }
    }

    /// <summary>If the timeline is too long to read, the newest losses count.</summary>
    private static List<TimelineEntry> LossesOf(ClusterView cluster, ITimeline past)
    {
        var query = new TimelineQuery("", "", "nodes") { Since = cluster.Now - Window, Budget = cluster.Budget };
        List<TimelineEntry> losses = [];
        cluster.Budget.TryWithin(cluster.Budget.StepsLeft / 4, cluster.Budget.BytesLeft / 4,
            () => losses.AddRange(past.Read(query).Where(entry => entry.Type == EntryType.NodeLost && entry.Time >= query.Since)));
        return losses;
    }
}
