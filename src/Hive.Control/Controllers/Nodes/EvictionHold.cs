using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>The condition of a node without a session whose pods are neither replaced nor evicted yet. It tells users why.</summary>
public sealed record EvictionHold(string Reason, string Message)
{
    public const string ConditionType = NodeLoss.HoldType;

    public static readonly EvictionHold NoReadyNode = new(NodeLoss.NoReadyNode, "No node is ready to take the pods.");
    public static readonly EvictionHold ColdStart = new("ColdStart", "All nodes were away. This one has coldStartGrace to come back.");
    public static readonly EvictionHold NewLeader = new("NewLeader", "The new leader does not know yet which other nodes are alive.");
    public static readonly EvictionHold ZoneDown = new("ZoneDown", "Most nodes of the zone are not ready.");
    public static readonly EvictionHold Paced = new("Paced", "The pods of other nodes of the zone are replaced first.");

    /// <summary>Null if the node is not held.</summary>
    public static NodeCondition? Of(Node node) => node.Status.Conditions.Find(ConditionType);

    public static Node Lifted(Node node) => Of(node) is null ? node : node with
    {
        Status = node.Status with { Conditions = [.. node.Status.Conditions.Where(condition => condition.Type != ConditionType)] },
    };

    public bool IsOn(Node node) => Of(node)?.Reason == Reason;

    public Node PutOn(Node node, Time now)
    {
        if (IsOn(node)) return node;
        var condition = new NodeCondition { Type = ConditionType, Status = ConditionStatus.True, Reason = Reason, Message = Message };
        return node with { Status = node.Status with { Conditions = Lifted(node).Status.Conditions.With(condition, now) } };
    }
}
