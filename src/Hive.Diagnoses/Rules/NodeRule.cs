using DiskUsers = Hive.Objects.Contracts.DiskUsers;

namespace Hive.Diagnoses;

/// <summary>A node is not ready, is short of something, or has a fault.</summary>
internal static class NodeRule
{
    public const string NotReady = "node-not-ready";

    /// <summary>Enough for the largest users of a disk.</summary>
    private const int LongestMessage = 600;

    public static IEnumerable<Trouble> Examine(ClusterView cluster) =>
        cluster.Each(cluster.All<Node>()).SelectMany(node => Lost(cluster, node) is { } lost ? [lost] : Pressures(cluster, node));

    /// <summary>Null for a node that is ready, or that has just joined.</summary>
    public static Trouble? Lost(ClusterView cluster, Node node)
    {
        if (NodeReadiness.IsReady(node)) return null;
        NodeCondition? ready = node.Status.Conditions.Find("Ready");
        bool isSilent = ready?.Status == ConditionStatus.Unknown;
        if (!isSilent && !cluster.HasLasted(node.Metadata.CreationTimestamp, DiagnosisLimits.Grace)) return null;
        var (cause, remedy) = ExplainLoss(cluster, node, ready);
        if ((isSilent || NodeShutdown.IsShownBy(node)) && WayBack(cluster, node) is [var way]) remedy += $" If it is lost for good, {way}.";
        ObjectName name = cluster.NameOf(node);
        return new Trouble(name, $"not ready for {Words.Span(cluster.Age(ready?.LastTransitionTime ?? node.Metadata.CreationTimestamp))}",
            new Finding(NotReady, cause, remedy)
            {
                Key = node.Name,
                Root = name,
                Would = $"lose its pods on node {node.Name}",
                Evidence = isSilent && ready!.Message.Length > 0 ? [Words.Quote(ready.Message)] : [],
                Blame = past => LossOf(past, name).With(RefusedWrites(cluster, node, ready?.LastTransitionTime)),
            });
    }

    /// <summary>Returns the shortage or fault of the first node, if each of the nodes has a taint for such a reason.</summary>
    public static Finding? ThatTaints(ClusterView cluster, Node[] nodes)
    {
        static NodeCondition? Reason(Node node) => DroneConditions.Tainting.Select(pair => node.Status.Conditions.Find(pair.Condition))
            .FirstOrDefault(one => one?.Status == ConditionStatus.True);
        return nodes.Length > 0 && nodes.All(node => Reason(node) is not null) ? FindingOf(cluster, nodes[0], Reason(nodes[0])!) : null;
    }

    /// <summary>Empty if no volume of the node has a copy. It is computed once, because each pod of the node asks.</summary>
    private static string[] WayBack(ClusterView cluster, Node node)
    {
        if (cluster.Facts.Volumes.Backups is null) return [];
        string[] Find() => RestoreAdvice.For(cluster, node.Name, ClaimsOn(cluster, node)) is { } way ? [way] : [];
        return cluster.In("").Once("way back", node.Name, Find);
    }

    private static Blame LossOf(Inquiry past, ObjectName node)
    {
        Suspect? lost = past.Happened(node, EntryType.NodeLost);
        Blame last = past.Newest(lost, past.Happened(node, EntryType.NodeBack));
        return last.Since?.Revision == lost?.Entry.Revision ? last : Blame.Nobody;
    }

    /// <summary>A webhook may refuse the taints by which the pods of a lost node are replaced.</summary>
    private static string[] RefusedWrites(ClusterView cluster, Node node, Time? since)
    {
        NamespaceView events = cluster.In("default");
        return events.MayList<Event>() && events.WarningOf(node, "FailedUpdate") is { } refusal && refusal.LastTimestamp >= since
            ? [$"a controller cannot write the node: {Words.Quote(refusal.Message)}"]
            : [];
    }

    private static (string Cause, string Remedy) ExplainLoss(ClusterView cluster, Node node, NodeCondition? ready)
    {
        const string Check = "Check the machine and its network, and run `hive doctor` there.";
        if (cluster.Facts.ExpiredNodes.TryGetValue(node.Name, out DateTimeOffset end))
        {
            return ($"the queens refuse the drone of node {node.Name}, because its certificate expired at {Time.From(end)}",
                "Stop the drone, and run the line of a new `hive token create` on its machine. Its volumes stay. "
                + "If that machine has never joined by a token, run `hive certs` on a machine with ca.key instead. "
                + $"Then copy pki/{node.Name}.crt and pki/{node.Name}.key from there, and start the drone.");
        }
        if (NodeShutdown.IsShownBy(node)) return ($"node {node.Name} was shut down", "Start the machine again.");
        if (ready?.Status != ConditionStatus.Unknown)
        {
            return ($"node {node.Name} is not ready: {Words.Quote(ready?.Message ?? "it has no status")}", Check);
        }
        TimeSpan wait = -cluster.Age(NodeAbsence.HonouredUntil(node));
        if (wait > TimeSpan.Zero)
        {
            return ($"the drone of node {node.Name} was stopped; its pods keep their traffic, and are replaced in {Words.Span(wait)}",
                "Start the drone again.");
        }
        // A drone that hangs on its disk says so before it falls silent.
        return node.Status.Conditions.Find(DroneConditions.CannotStartPods) is { Status: ConditionStatus.True } fault
            ? ($"node {node.Name} does not answer, and last reported that {Words.Quote(fault.Message)}",
                "Run `hive doctor` and `dmesg` on the machine.")
            : ($"node {node.Name} does not answer", Check);
    }

    private static IEnumerable<Trouble> Pressures(ClusterView cluster, Node node) =>
        from one in node.Status.Conditions
        where one.Status == ConditionStatus.True && !IsAboutLostNodes(cluster, node, one)
        let finding = FindingOf(cluster, node, one)
        where finding is not null
        select new Trouble(cluster.NameOf(node), $"{one.Type} for {Words.Span(cluster.Age(one.LastTransitionTime))}", finding)
        {
            Affected = one.Type is DroneConditions.CannotStartPods or "DiskPressure" ? [.. ClaimsOn(cluster, node)] : [],
        };

    /// <summary>A broken path to a node that is not ready is the trouble of that node.</summary>
    private static bool IsAboutLostNodes(ClusterView cluster, Node witness, NodeCondition condition) =>
        condition.Type == DroneConditions.PodNetworkDegraded && NodeIsolation.ReportedBy(witness) is { Length: > 0 } silent
        && silent.All(name => cluster.Find<Node>("", name) is { } other && Lost(cluster, other) is not null);

    private static IEnumerable<ObjectName> ClaimsOn(ClusterView cluster, Node node) => cluster.In("")
        .Once("local volumes", "", () => cluster.All<PersistentVolume>().Where(LocalStorage.Owns).ToLookup(LocalStorage.NodeOf))[node.Name]
        .Select(volume => volume.Spec.ClaimRef).OfType<ObjectReference>()
        .Select(claim => ClusterView.NameOf<PersistentVolumeClaim>(claim.Namespace, claim.Name));

    private static Finding? FindingOf(ClusterView cluster, Node node, NodeCondition one)
    {
        string message = $"on {node.Name}, {Words.Quote(one.Message.Length > 0 ? one.Message : one.Reason, LongestMessage)}";
        if (FindingOf(one.Type, message) is not { } finding) return null;
        string undo = one.Type == DroneConditions.PodNetworkDegraded && cluster.Facts.EncryptsPods
            ? " If this began with the encryption, `hive config set encryptPodNetwork false` undoes it."
            : "";
        return finding with { Key = one.Type, Root = cluster.NameOf(node), Remedy = finding.Remedy + undo };
    }

    private static Finding? FindingOf(string condition, string message) => condition switch
    {
        "DiskPressure" => new Finding("node-pressure", message, DiskRemedy(message)),
        "MemoryPressure" or "PIDPressure" or "NetworkUnavailable" =>
            new Finding("node-pressure", message, "Run `hive doctor` on the machine, and free what it lacks."),
        DroneConditions.CannotStartPods =>
            new Finding("node-fault", message, "Run `hive doctor` and `dmesg` on the machine. It takes pods again when the fault ends."),
        DroneConditions.PodNetworkDegraded =>
            new Finding("node-fault", message, "Run `hive doctor` on the machine, and check the firewalls between the nodes."),
        _ => null,
    };

    /// <summary>Names a command for each user of the disk that the node has named.</summary>
    private static string DiskRemedy(string message)
    {
        (string User, string Remedy)[] remedies =
        [
            (DiskUsers.PushedImages, "`hive image list` shows the pushed images, and `hive image remove IMAGE` frees one."),
            (DiskUsers.IdleVolume, "`hive volume list` shows the claim of each volume, and `hive volume remove NAME` frees a deleted one "
                + "for good. An `ephemeral` volume goes when you delete its finished pod or Job. A stopped application needs its claim."),
            (DiskUsers.FinishedPods, "`hive get pods -A` shows the finished pods, and `hive delete pod NAME -n NAMESPACE` frees one."),
            (DiskUsers.Claim, "`hive volume move CLAIM -n NAMESPACE --to NODE` moves a claim to another disk."),
        ];
        IEnumerable<string> named = remedies.Where(one => message.Contains($" {one.User} ", StringComparison.Ordinal))
            .Select(one => one.Remedy);
        return string.Join(' ', named.Append("Run `hive doctor` on the machine, and free what it lacks."));
    }
}
