namespace Hive.Objects;

/// <summary>Reads the condition Ready of a node.</summary>
public static class NodeReadiness
{
    public static bool IsReady(Node node) => node.Status.Conditions.Find(NodeConditionType.Ready)?.Status == ConditionStatus.True;
}
