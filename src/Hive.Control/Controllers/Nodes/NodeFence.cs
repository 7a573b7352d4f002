using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Gives <see cref="FenceRule"/> the controllers' facts and timers.</summary>
internal static class NodeFence
{
    public static bool HasKilled(IView view, PlanBuilder plan, Stored<Node> node)
    {
        var facts = new FenceFacts(node.Value, HasSession(view, node.Key.Name));
        return FenceRule.AreFencedPodsDead(facts, (since, seconds) => plan.Timers.HasCertainlyPassed(node, since, seconds));
    }

    /// <param name="orphanedSince">The time in the pod at which it had neither a Node nor a session.</param>
    public static bool HasKilledOrphan(IView view, PlanBuilder plan, Stored<Pod> pod, Time orphanedSince, bool isRemoved)
    {
        var facts = new FenceFacts(Node: null, HasSession(view, pod.Value.Spec.NodeName))
        {
            MissingSince = orphanedSince,
            IsDeclaredOff = isRemoved,
        };
        return FenceRule.AreFencedPodsDead(facts, (since, seconds) => plan.Timers.HasCertainlyPassed(pod, since, seconds));
    }

    private static bool HasSession(IView view, string node) => view.Find(NodeLivenessController.SessionOf(node)) is not null;
}
