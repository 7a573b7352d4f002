namespace Hive.Objects;

/// <summary>Reads the condition Ready of a node.</summary>
public static class NodeReadiness
{
    public static bool IsReady(Node node) => node.Status.Conditions.Find(NodeConditionType.Ready)?.Status == ConditionStatus.True;

    /// <summary>True if its drone has no session, or has never reported.</summary>
    public static bool IsSilent(Node node) =>
        node.Status.Conditions.Find(NodeConditionType.Ready)?.Status is null or ConditionStatus.Unknown;
}
