namespace Hive.Objects;

/// <summary>How the shutdown of a machine shows in its Node and its pods.</summary>
public static class NodeShutdown
{
    /// <summary>The reason of a pod that has failed because its drone stopped it.</summary>
    public const string PodReason = "Terminated";

    /// <summary>The message of the condition Ready while the drone stops its pods.</summary>
    public const string Message = "node is shutting down";

    /// <summary>The reason of the condition Ready once that drone's session has ended.</summary>
    public const string Reason = "NodeShutdown";

    /// <summary>The reason of a container that has failed because its drone stopped it together with all others.</summary>
    public const string ExitReason = "DroneStopped";

    /// <summary>True from the begin of a shutdown until the drone is back.</summary>
    public static bool IsShownBy(Node node) => node.Status.Conditions.Find(NodeConditionType.Ready)
        is { Status: ConditionStatus.False, Message: Message } or { Status: ConditionStatus.Unknown, Reason: Reason };
}
