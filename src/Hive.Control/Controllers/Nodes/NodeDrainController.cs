using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Decides when the pods of an unready node may be replaced, and says so by a taint. Until then an
/// <see cref="EvictionHold"/> tells why not. One key decides for all nodes, because the state of the
/// other nodes matters. If most nodes of a zone are unready, the zone or its connection is probably
/// at fault. Moving all pods would then only overload the other nodes.
/// </summary>
public sealed class NodeDrainController : IController
{
    /// <summary>
    /// If more than this percentage of a zone's nodes are unready, no further node is drained.
    /// Kubernetes uses the same value.
    /// </summary>
    private const int UnhealthyZonePercent = 55;

    /// <summary>With fewer unready nodes than this, the percentage is ignored.</summary>
    private const int UnhealthyZoneNodes = 3;

    /// <summary>Maximum number of nodes in a zone that may be drained within a time window.</summary>
    private const int NodesPerWindow = 5;
    private const int WindowSeconds = 10;

    private static readonly ObjectKey AllNodes = new(Resources.Nodes, "", "");

    public string Name => "node-drain-controller";

    public Priority Priority => Priority.Liveness;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Fixed(Resources.Sessions, AllNodes),
        new(Resources.Nodes, static (in change, _, wake) =>
        {
            if (!IsHeartbeat(change)) wake.Add(AllNodes);
        }),
    ];

    /// <summary>The nodes of one zone.</summary>
    private sealed class Zone
    {
        public int Nodes { get; set; }

        public int Unready { get; set; }

        /// <summary>Nodes whose draining began within the time window.</summary>
        public int Recent { get; set; }

        /// <summary>Nodes that were marked as unready, and have not announced it.</summary>
        public List<Stored<Node>> Failed { get; } = [];

        public bool IsAtFault => Unready >= UnhealthyZoneNodes && Unready * 100 > Nodes * UnhealthyZonePercent && Unready < Nodes;
    }

    public Plan Reconcile(IView view, ObjectKey key, Stamp now) =>
        new Draining(view, new PlanBuilder(view, now, Name) { IsFact = true }, now).Run();

    /// <summary>True if the change does not matter for other nodes, nor for when this one is drained.</summary>
    private static bool IsHeartbeat(in Change change) =>
        change is { Before: Stored<Node> before, After: Stored<Node> after } && !NodeTaints.IsStateChange(change)
        && NodeTaints.ZoneOf(before.Value) == NodeTaints.ZoneOf(after.Value)
        && before.IsTerminating == after.IsTerminating;

    /// <summary>One reconcile.</summary>
    private sealed class Draining(IView view, PlanBuilder plan, Stamp now)
    {
        private readonly SortedDictionary<string, Zone> _zones = new(StringComparer.Ordinal);
        private readonly long _grace = view.Settings.Get(SettingTable.ColdStartGrace);

        /// <summary>The sessions from before a power cut look alive for at most these seconds of a leadership.</summary>
        private readonly long _oldSessions = view.Settings.Get(SettingTable.NodeTimeout) + 1;

        /// <summary>The node that has been ready for the longest time.</summary>
        private Stored<Node>? _firstReady;

        /// <summary>A session is older than this leadership. So not all machines have restarted together with the queens.</summary>
        private bool _someSurvived;

        public Plan Run()
        {
            foreach (var node in view.All<Node>()) Count(node);
            foreach (var zone in _zones.Values)
            {
                foreach (var node in zone.Failed)
                {
                    if (plan.IsFull) plan.LookAgainNow();
                    else if (HoldOf(node, zone) is { } hold) Hold(node, hold);
                    else if (!IsDraining(node)) Drain(node, zone);
                }
            }
            return plan.Build();
        }

        private void Count(Stored<Node> stored)
        {
            string status = NodeTaints.ReadyStatus(stored.Value), name = NodeTaints.ZoneOf(stored.Value);
            if (!_zones.TryGetValue(name, out var zone)) _zones[name] = zone = new Zone();
            zone.Nodes++;
            // Count the nodes that are unready now, not those already marked. So several nodes that are lost together are noticed
            // at once.
            bool isAlive = NodeLivenessController.IsAlive(view, stored);
            _someSurvived = _someSurvived
                || (isAlive && view.Find(NodeLivenessController.SessionOf(stored.Key.Name))!.CreatedAt <= view.Tenure.FirstOfTerm);
            if (isAlive && status == ConditionStatus.True)
            {
                if (_firstReady is null || ReadySince(stored).UnixSeconds < ReadySince(_firstReady).UnixSeconds) _firstReady = stored;
                return;
            }
            zone.Unready++;
            var draining = stored.Value.Spec.Taints.FirstOrDefault(NodeTaints.IsDraining);
            if (draining is not null && !plan.Timers.HasWaited(stored, draining.TimeAdded ?? default, WindowSeconds - 1)) zone.Recent++;
            // A node that has never reported only gets no new pods, and a node that has just returned is about to be marked as ready.
            if (stored.IsTerminating || status is "" or ConditionStatus.True || (isAlive && status == ConditionStatus.Unknown)) return;
            if (draining is not null || !IsAway(stored)) zone.Failed.Add(stored);
        }

        /// <summary>Null if the node's pods may be replaced.</summary>
        private EvictionHold? HoldOf(Stored<Node> node, Zone zone)
        {
            if (_firstReady is null) return EvictionHold.NoReadyNode;
            // Nodes that were lost together return at about the same time. The first one must not take the traffic from the others.
            bool wereAllAway = EvictionHold.NoReadyNode.IsOn(node.Value);
            if (wereAllAway && !plan.Timers.HasWaited(_firstReady, ReadySince(_firstReady), _oldSessions)) return EvictionHold.NoReadyNode;
            if (IsInColdStart(node)) return EvictionHold.ColdStart;
            if (zone.IsAtFault) return EvictionHold.ZoneDown;
            if (IsDraining(node)) return null;
            if (WasMissedByLeader(node, _oldSessions)) return EvictionHold.NewLeader;
            return zone.Recent >= NodesPerWindow ? EvictionHold.Paced : null;
        }

        private bool IsInColdStart(Stored<Node> node)
        {
            if (EvictionHold.ColdStart.IsOn(node.Value))
            {
                return !plan.Timers.HasCertainlyPassed(node, EvictionHold.Of(node.Value)!.LastTransitionTime ?? default, _grace);
            }
            // A node that is lost later than this has come back after the power cut, so its loss is an ordinary failure.
            long late = Math.Min(_grace, 2 * _oldSessions);
            return _grace > 0 && (EvictionHold.NoReadyNode.IsOn(node.Value) || (!_someSurvived && WasMissedByLeader(node, late)));
        }

        /// <summary>True in the first seconds of a leadership, for an older node without a session.</summary>
        private bool WasMissedByLeader(Stored<Node> node, long seconds)
        {
            var end = view.Tenure.Since + TimeSpan.FromSeconds(seconds);
            if (now.Log >= end || node.CreatedAt > view.Tenure.FirstOfTerm || NodeLivenessController.IsAlive(view, node)) return false;
            plan.LookAgain(end);
            return true;
        }

        /// <summary>
        /// True during a drone's announced absence. It is counted from when the node was lost, so that a
        /// wrong clock on the drone cannot extend it.
        /// </summary>
        private bool IsAway(Stored<Node> node)
        {
            if (NodeAbsence.HonouredUntil(node.Value) is not { } announced) return false;
            var lost = node.Value.Status.Conditions.Find(NodeConditionType.Ready)?.LastTransitionTime ?? default;
            long seconds = Math.Min(announced.UnixSeconds - lost.UnixSeconds, NodeAbsence.Seconds);
            return !plan.Timers.HasCertainlyPassed(node, lost, seconds - 1);
        }

        private void Hold(Stored<Node> stored, EvictionHold hold)
        {
            // A drone that is alive writes the conditions of its node itself.
            var node = NodeLivenessController.IsAlive(view, stored) ? stored.Value : hold.PutOn(stored.Value, plan.Time);
            if (IsDraining(stored))
            {
                node = node with { Spec = node.Spec with { Taints = [.. node.Spec.Taints.Where(taint => !NodeTaints.IsDraining(taint))] } };
            }
            if (!ReferenceEquals(node, stored.Value)) Write(stored, node);
        }

        private void Drain(Stored<Node> stored, Zone zone)
        {
            var node = EvictionHold.Lifted(stored.Value);
            var taint = new Taint { Key = NodeTaints.KeyOf(node)!, Effect = TaintEffect.NoExecute, TimeAdded = plan.Time };
            Write(stored, node with { Spec = node.Spec with { Taints = [.. node.Spec.Taints, taint] } });
            zone.Recent++;
        }

        private void Write(Stored<Node> stored, Node node)
        {
            plan.Change(stored, node);
            plan.Pin(NodeLivenessController.SessionOf(node.Name));
            if (!ReferenceEquals(node.Spec, stored.Value.Spec)) plan.Bump(HiddenKeys.NodeEpoch(node.Name));
        }

        private static Time ReadySince(Stored<Node> node) =>
            node.Value.Status.Conditions.Find(NodeConditionType.Ready)?.LastTransitionTime ?? default;

        private static bool IsDraining(Stored<Node> node) => node.Value.Spec.Taints.Any(NodeTaints.IsDraining);
    }
}
