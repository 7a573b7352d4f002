using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Control.Controllers;

/// <summary>
/// A node is alive while its drone's session exists, which is a key attached to a lease. When the
/// session ends, the node's readiness becomes Unknown, and a taint keeps new pods away.
/// <see cref="NodeDrainController"/> decides about the old ones.
/// Each such change requires that the session is still absent, so it cannot conflict with
/// a session that is opened at the same moment.
/// </summary>
public sealed class NodeLivenessController : IController
{
    private const string RolePrefix = "node-role.kubernetes.io/";
    private const string LostReason = NodeLoss.SilentReason;
    private const string LostMessage = "Drone stopped renewing its session.";
    private const string ShutdownMessage = "The machine was shut down.";

    /// <summary>
    /// A drone registers its node before it opens a session. During this time, a missing session
    /// does not matter.
    /// </summary>
    private const int RegistrationSeconds = 10;

    private static readonly string[] Pressures = [NodeConditionType.MemoryPressure, NodeConditionType.DiskPressure,
        NodeConditionType.PIDPressure];

    public string Name => "node-controller";

    public Priority Priority => Priority.Liveness;

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.Sessions, static (in change, _, wake) => wake.Add(change.Key with { Resource = Resources.Nodes })),
        Watch.Own(Resources.Nodes),
    ];

    /// <summary>True if the session belongs to this Node object.</summary>
    public static bool IsAlive(IView view, Stored<Node> node) =>
        view.Find<SessionRecord>(SessionOf(node.Key.Name)) is { } session
            && (session.Value.NodeUid.Length == 0 || session.Value.NodeUid == node.Uid);

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Node>(key) is not { IsTerminating: false } stored) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name) { IsFact = true };
        var node = IsAlive(view, stored)
            ? Revived(EvictionHold.Lifted(WithoutEndedDispute(stored, plan)), plan.Time)
            : Lost(stored, plan);
        node = WithRole(WithTaints(WithIsolation(node, plan.Time), plan.Time));
        if (!plan.Replace(stored, node, specChanged: false)) return plan.Build();
        plan.Pin(SessionOf(key.Name));
        string before = NodeTaints.ReadyStatus(stored.Value), after = NodeTaints.ReadyStatus(node);
        if (before != after)
        {
            string reason = after == ConditionStatus.True ? "NodeReady" : "NodeNotReady";
            plan.Tell(stored, EventWriting.Normal, reason, $"Node {key.Name} status is now: {reason}");
        }
        if (!ReferenceEquals(node.Spec, stored.Value.Spec)) plan.Bump(HiddenKeys.NodeEpoch(key.Name));
        return plan.Build();
    }

    /// <summary>
    /// Sets the role that <c>kubectl get nodes</c> shows. Drones may not do this, because nodes
    /// must not assign roles to themselves. A role that a user has set is kept.
    /// </summary>
    private static Node WithRole(Node node) => node.Metadata.Labels.Any(label => label.Key.StartsWith(RolePrefix, StringComparison.Ordinal))
        ? node
        : node with { Metadata = node.Metadata with { Labels = node.Metadata.Labels.With(RolePrefix + "drone", "") } };

    internal static ObjectKey SessionOf(string node) => new(Resources.Sessions, "", node);

    /// <summary>Removes an administrator's choice that has taken effect, and the condition about a machine that asks no more.</summary>
    private static Node WithoutEndedDispute(Stored<Node> stored, PlanBuilder plan)
    {
        var node = stored.Value;
        if (NodeDispute.ChoiceOf(node) is { } chosen && chosen == NodeDispute.HolderOf(node))
        {
            var annotations = node.Metadata.Annotations.Without(NodeDispute.ChoiceAnnotation);
            node = node with { Metadata = node.Metadata with { Annotations = annotations } };
        }
        if (NodeDispute.Of(node) is not { } dispute) return node;
        if (!plan.Timers.HasCertainlyPassed(stored, dispute.LastHeartbeatTime ?? default, NodeDispute.LapseSeconds)) return node;
        return node with { Status = node.Status with { Conditions = [.. node.Status.Conditions.Where(other => other != dispute)] } };
    }

    private static Node Lost(Stored<Node> stored, PlanBuilder plan)
    {
        var node = stored.Value;
        var created = node.Metadata.CreationTimestamp ?? default;
        if (!Timers.IsFromWrongClock(created, plan.Time) && !plan.Timers.HasWaited(stored, created, RegistrationSeconds)) return node;
        if (NodeTaints.ReadyStatus(node) == ConditionStatus.Unknown) return node;
        var conditions = node.Status.Conditions;
        var (reason, message) = NodeShutdown.IsShownBy(node) ? (NodeShutdown.Reason, ShutdownMessage) : (LostReason, LostMessage);
        foreach (string type in (string[])[NodeConditionType.Ready, .. Pressures.Where(pressure => conditions.Find(pressure) is not null)])
        {
            // The other fields stay, because they tell when the drone last reported.
            var known = conditions.Find(type) ?? new NodeCondition { Type = type };
            conditions = conditions.With(
                known with { Status = ConditionStatus.Unknown, Reason = reason, Message = message }, plan.Time);
        }
        return node with { Status = node.Status with { Conditions = conditions } };
    }

    /// <summary>
    /// Reverts the changes made by <see cref="Lost"/>. The drone's own reports then update the
    /// rest.
    /// </summary>
    private static Node Revived(Node node, Time time)
    {
        var conditions = node.Status.Conditions;
        foreach (var condition in node.Status.Conditions)
        {
            bool isOfQueens = condition.Reason is LostReason or NodeShutdown.Reason or NodeAbsence.SilentReason;
            if (condition.Status != ConditionStatus.Unknown || !isOfQueens) continue;
            bool ready = condition.Type == NodeConditionType.Ready;
            conditions = conditions.With(condition with
            {
                Status = Conditions.StatusOf(ready),
                Reason = ready ? "DroneReady" : "DroneReported",
                Message = ready ? "Drone renews its session." : "Drone renews its session and reported no pressure.",
            }, time);
        }
        return conditions == node.Status.Conditions ? node : node with { Status = node.Status with { Conditions = conditions } };
    }

    /// <summary>An isolated node is not ready, although its drone says so.</summary>
    private static Node WithIsolation(Node node, Time now)
    {
        NodeCondition? ready = node.Status.Conditions.Find(NodeConditionType.Ready);
        ready = (ready, NodeIsolation.IsIsolated(node)) switch
        {
            ({ Status: ConditionStatus.True } shown, true) => shown with
            {
                Status = ConditionStatus.False,
                Reason = NodeIsolation.Reason,
                Message = "the other nodes no longer reach its pods",
            },
            ({ Reason: NodeIsolation.Reason } shown, false) => shown with
            {
                Status = ConditionStatus.True,
                Reason = "DroneReady",
                Message = "Drone renews its session.",
            },
            _ => null,
        };
        return ready is null ? node : node with { Status = node.Status with { Conditions = node.Status.Conditions.With(ready, now) } };
    }

    private static Node WithTaints(Node node, Time now)
    {
        var wanted = new List<Taint>();
        if (node.Spec.Unschedulable) wanted.Add(Keep(node, NodeTaints.Unschedulable, TaintEffect.NoSchedule, now));
        foreach (var (condition, taint) in NodeTaints.Shortages)
        {
            if (node.Status.Conditions.Any(one => one.Type == condition && one.Status == ConditionStatus.True))
            {
                wanted.Add(Keep(node, taint, TaintEffect.NoSchedule, now));
            }
        }
        if (NodeTaints.KeyOf(node) is { } key)
        {
            wanted.Add(Keep(node, key, TaintEffect.NoSchedule, now));
            // If draining has begun, it continues, also when the reason changes.
            if (node.Spec.Taints.FirstOrDefault(NodeTaints.IsDraining) is { } draining)
            {
                // Tolerations count from the begin of a shutdown, as they would from a power cut.
                wanted.Add(Keep(node, key, TaintEffect.NoExecute, NodeShutdown.IsShownBy(node) ? draining.TimeAdded ?? now : now));
            }
        }
        var others = node.Spec.Taints.Where(taint => !NodeTaints.IsOwn(taint));
        IReadOnlyList<Taint> taints = [.. others, .. wanted];
        return taints.SequenceEqual(node.Spec.Taints) ? node : node with { Spec = node.Spec with { Taints = taints } };
    }

    private static Taint Keep(Node node, string key, string effect, Time time) =>
        node.Spec.Taints.FirstOrDefault(taint => taint.Key == key && taint.Effect == effect) ?? new Taint
        {
            Key = key,
            Effect = effect,
            TimeAdded = time,
        };
}
