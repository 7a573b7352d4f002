namespace Hive.Standby;

/// <summary>Asks <see cref="FenceRule"/> whether a node's fenced pods are dead. It counts only time that this leader has seen.</summary>
public sealed class FenceWatch
{
    private readonly Dictionary<string, (Time Lost, TimeSpan Since)> _silent = [];

    /// <param name="node">Null if the Node was deleted.</param>
    /// <param name="now">The leader's monotonic time.</param>
    public bool Observe(string name, Node? node, bool hasSession, TimeSpan now)
    {
        var facts = new FenceFacts(node, hasSession);
        if (FenceRule.SilentSince(facts) is not { } lost)
        {
            _silent.Remove(name);
            return false;
        }
        if (!_silent.TryGetValue(name, out var seen) || seen.Lost != lost) _silent[name] = seen = (lost, now);
        if (node is not null && IsExpected(node)) return false;
        return FenceRule.AreFencedPodsDead(facts, (_, seconds) => (now - seen.Since).TotalSeconds > seconds);
    }

    /// <summary>Without a taint, the controllers still expect the node, as after a power cut of all machines.</summary>
    private static bool IsExpected(Node node) => !node.Spec.Taints.Any(
        taint => taint is { Key: NodeFailureTolerations.Unreachable or FenceRule.OutOfServiceTaint, Effect: TaintEffect.NoExecute });
}
