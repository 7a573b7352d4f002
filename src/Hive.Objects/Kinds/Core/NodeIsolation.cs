namespace Hive.Objects;

/// <summary>A node is isolated if its drone reaches the queens, but most other nodes no longer reach its pods.</summary>
public static class NodeIsolation
{
    /// <summary>The queens put it on an isolated node. The other drones see it, and go on trying their paths.</summary>
    public const string Annotation = "hive.io/isolated";

    /// <summary>The reason of that node's condition Ready.</summary>
    public const string Reason = "PodsUnreachable";

    /// <summary>One node alone cannot tell at which end a path is broken.</summary>
    public const int FewestWitnesses = 2;

    private const string Clause = "these nodes have stopped answering: ";

    public static bool IsIsolated(Node node) => node.Metadata.Annotations.ContainsKey(Annotation);

    /// <summary>The end of the message of <see cref="DroneConditions.PodNetworkDegraded"/>.</summary>
    public static string Report(IEnumerable<string> silent) => Clause + string.Join(", ", silent);

    /// <summary>The nodes that a node's report names as silent.</summary>
    public static string[] ReportedBy(Node? witness) =>
        witness?.Status.Conditions.Find(DroneConditions.PodNetworkDegraded)?.Message.Split(Clause) is [_, var names]
            ? names.Split(", ")
            : [];
}
