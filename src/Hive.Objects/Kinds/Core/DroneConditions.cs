namespace Hive.Objects;

/// <summary>The conditions that a drone reports besides those of a kubelet, and the taints that conditions cause.</summary>
public static class DroneConditions
{
    /// <summary>The drone cannot write its disk, or its runtime fails for ordinary pods. Running pods stay.</summary>
    public const string CannotStartPods = "CannotStartPods";

    /// <summary>
    /// The node cannot reach the pods of other ready nodes. This causes no taint, because the node
    /// does not know at which end the path is broken.
    /// </summary>
    public const string PodNetworkDegraded = "PodNetworkDegraded";

    /// <summary>The reason of <see cref="PodNetworkDegraded"/> once all ready nodes have answered through WireGuard.</summary>
    public const string EncryptedPathsWork = "EncryptedPathsWork";

    /// <summary>The conditions that keep new pods away, with their taints.</summary>
    public static readonly (string Condition, string Taint)[] Tainting =
    [
        (NodeConditionType.MemoryPressure, "node.kubernetes.io/memory-pressure"),
        (NodeConditionType.DiskPressure, "node.kubernetes.io/disk-pressure"),
        (NodeConditionType.PIDPressure, "node.kubernetes.io/pid-pressure"),
        (CannotStartPods, "hive.io/cannot-start-pods"),
    ];
}
