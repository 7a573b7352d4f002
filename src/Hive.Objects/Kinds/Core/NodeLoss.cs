namespace Hive.Objects;

/// <summary>Decides whether a node gets traffic. Endpoints and the addresses of load balancers follow the same rule.</summary>
public static class NodeLoss
{
    /// <summary>The reason of the condition Ready after the node's session has ended.</summary>
    public const string SilentReason = "NodeStatusUnknown";

    /// <summary>The reason of a container that its engine has lost in a power cut. A kubelet with containerd shows the same.</summary>
    public const string ExitReason = "Unknown";

    /// <summary>The condition of a silent node whose pods stay, and the only reason with which they keep their traffic.</summary>
    public const string HoldType = "EvictionHeld", NoReadyNode = "NoReadyNode";

    /// <summary>
    /// True if the node's session has ended or the node is isolated, and its pods get no traffic. Not during
    /// an announced absence, nor while no node is ready: pods probably run on then.
    /// </summary>
    public static bool IsLost(Node node)
    {
        if (NodeIsolation.IsIsolated(node)) return true;
        foreach (Taint taint in node.Spec.Taints)
        {
            if (taint is { Key: NodeFailureTolerations.Unreachable, Effect: TaintEffect.NoExecute }) return true;
        }
        return node.Status.Conditions.Find(HoldType) is { Reason: not NoReadyNode };
    }

    /// <summary>True for a node without a session that is not lost, and whose drone probably still runs.</summary>
    public static bool IsOnlySilent(Node node)
    {
        NodeCondition? ready = node.Status.Conditions.Find(NodeConditionType.Ready);
        if (ready is not { Status: ConditionStatus.Unknown, Reason: SilentReason }) return false;
        bool isAway = NodeAbsence.Until(node) is not null || node.Metadata.DeletionTimestamp is not null;
        bool hasReported = node.Status.Addresses.Count > 0;
        return hasReported && !isAway && !IsLost(node);
    }
}
