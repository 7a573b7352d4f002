namespace Hive.Diagnoses;

/// <summary>Two machines claim the name of one node.</summary>
internal static class DisputedNodeRule
{
    public static IEnumerable<Trouble> Examine(ClusterView cluster)
    {
        foreach (Node node in cluster.Each(cluster.All<Node>()))
        {
            if (NodeDispute.Of(node) is not { } dispute) continue;
            string remedy = "Stop Hive on the copy, or let it join with another name. "
                + $"If the refused machine is the right one: {ShellCommand.Of($"hive node keep {node.Name} ADDRESS")}";
            yield return new Trouble(cluster.NameOf(node), $"claimed twice for {Words.Span(cluster.Age(dispute.LastTransitionTime))}",
                new Finding("node-disputed", Words.Quote(dispute.Message), remedy));
        }
    }
}
