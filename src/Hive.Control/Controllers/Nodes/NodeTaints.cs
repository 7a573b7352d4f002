using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Taints that the control plane sets, and rules for tolerations.</summary>
public static class NodeTaints
{
    public const string NotReady = NodeFailureTolerations.NotReady;
    public const string Unreachable = NodeFailureTolerations.Unreachable;
    public const string Unschedulable = "node.kubernetes.io/unschedulable";

    /// <summary>By this taint a user promises that the node's machine is off.</summary>
    public const string OutOfService = FenceRule.OutOfServiceTaint;

    /// <summary>Node conditions that keep new pods away, with their taints.</summary>
    public static readonly (string Condition, string Taint)[] Shortages = DroneConditions.Tainting;

    /// <summary>True for taints that only the control plane may set and remove.</summary>
    public static bool IsOwn(Taint taint) =>
        taint.Key is NotReady or Unreachable or Unschedulable || Array.Exists(Shortages, shortage => shortage.Taint == taint.Key);

    /// <summary>The key of the taints of an unready node. Null if the node is ready.</summary>
    public static string? KeyOf(Node node) => ReadyStatus(node) switch
    {
        ConditionStatus.True => null,
        ConditionStatus.Unknown => Unreachable,
        _ => NotReady,
    };

    /// <summary>True if the taint evicts the pods of an unready node.</summary>
    public static bool IsDraining(Taint taint) => taint is { Effect: TaintEffect.NoExecute, Key: NotReady or Unreachable };

    /// <inheritdoc cref="NodeLoss.IsLost"/>
    public static bool IsLost(Node node) => NodeLoss.IsLost(node);

    /// <summary>False for a change of a node that does not matter for its pods, such as a heartbeat.</summary>
    public static bool IsStateChange(in Change change) =>
        change is not { Before: Stored<Node> before, After: Stored<Node> after }
        || ReadyStatus(before.Value) != ReadyStatus(after.Value)
        || NodeIsolation.IsIsolated(before.Value) != NodeIsolation.IsIsolated(after.Value)
        || NodeShutdown.IsShownBy(before.Value) != NodeShutdown.IsShownBy(after.Value)
        || NodeAbsence.HonouredUntil(before.Value) != NodeAbsence.HonouredUntil(after.Value)
        || EvictionHold.Of(before.Value) != EvictionHold.Of(after.Value)
        || before.Metadata.Annotations.Get(NodeAbsence.Annotation) != after.Metadata.Annotations.Get(NodeAbsence.Annotation)
        || !before.Value.Spec.Taints.SequenceEqual(after.Value.Spec.Taints);

    public static bool IsTolerated(IReadOnlyList<Toleration> tolerations, Taint taint)
    {
        foreach (var toleration in tolerations)
        {
            if (TaintMatch.Tolerates(toleration, taint)) return true;
        }
        return false;
    }

    public static string ZoneOf(Node node) => node.Metadata.Labels.Get("topology.kubernetes.io/zone") ?? "";

    public static string ReadyStatus(Node node)
    {
        foreach (var condition in node.Status.Conditions)
        {
            if (condition.Type == NodeConditionType.Ready) return condition.Status;
        }
        return "";
    }
}
