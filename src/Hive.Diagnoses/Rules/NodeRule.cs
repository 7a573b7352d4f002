namespace Hive.Diagnoses;

/// <summary>A node is not ready, is short of something, or has a fault.</summary>
internal static class NodeRule
{
    public const string NotReady = "node-not-ready";

    /// <summary>Enough for the largest users of a disk.</summary>
    private const int LongestMessage = 600;

    public static IEnumerable<Trouble> Examine(ClusterView cluster) =>
        cluster.Each(cluster.All<Node>()).SelectMany(node => Lost(cluster, node) is { } lost ? [lost] : Pressures(cluster, node));

    public static bool IsReady(Node node) => node.Status.Conditions.Find("Ready")?.Status == ConditionStatus.True;

    /// <summary>Null for a node that is ready, or that has just joined.</summary>
    public static Trouble? Lost(ClusterView cluster, Node node)
    {
        if (IsReady(node)) return null;
        NodeCondition? ready = node.Status.Conditions.Find("Ready");
        bool isSilent = ready?.Status == ConditionStatus.Unknown;
        if (!isSilent && !cluster.HasLasted(node.Metadata.CreationTimestamp, DiagnosisLimits.Grace)) return null;
        // A drone that hangs on its disk says so before it falls silent.
        string lastWords = node.Status.Conditions.Find(DroneConditions.CannotStartPods) is { Status: ConditionStatus.True } fault
            ? $", and last reported that {Words.Quote(fault.Message)}"
            : "";
        ObjectName name = cluster.NameOf(node);
        return new Trouble(name, $"not ready for {Words.Span(cluster.Age(ready?.LastTransitionTime ?? node.Metadata.CreationTimestamp))}",
            new Finding(NotReady,
                isSilent ? $"node {node.Name} does not answer{lastWords}"
                    : $"node {node.Name} is not ready: {Words.Quote(ready?.Message ?? "it has no status")}",
                "Check the machine and its network, and run `hive doctor` there.")
            {
                Key = node.Name,
                Root = name,
                Would = $"lose its pods on node {node.Name}",
                Evidence = isSilent && ready!.Message.Length > 0 ? [Words.Quote(ready.Message)] : [],
                Blame = past => past.Newest(past.Happened(name, EntryType.NodeLost), past.Happened(name, EntryType.NodeBack)) is var last
                    && last.Since?.Revision == past.Happened(name, EntryType.NodeLost)?.Entry.Revision ? last : Blame.Nobody,
            });
    }

    private static IEnumerable<Trouble> Pressures(ClusterView cluster, Node node) =>
        from one in node.Status.Conditions
        where one.Status == ConditionStatus.True
        let finding = FindingOf(one.Type, Words.Quote(one.Message.Length > 0 ? one.Message : one.Reason, LongestMessage))
        where finding is not null
        select new Trouble(cluster.NameOf(node), $"{one.Type} for {Words.Span(cluster.Age(one.LastTransitionTime))}",
            finding with { Key = one.Type });

    private static Finding? FindingOf(string condition, string message) => condition switch
    {
        "MemoryPressure" or "DiskPressure" or "PIDPressure" or "NetworkUnavailable" =>
            new Finding("node-pressure", message, "Run `hive doctor` on the machine, and free what it lacks."),
        DroneConditions.CannotStartPods =>
            new Finding("node-fault", message, "Run `hive doctor` and `dmesg` on the machine. It takes pods again when the fault ends."),
        DroneConditions.PodNetworkDegraded =>
            new Finding("node-fault", message, "Run `hive doctor` on the machine, and check the firewalls between the nodes."),
        _ => null,
    };
}
