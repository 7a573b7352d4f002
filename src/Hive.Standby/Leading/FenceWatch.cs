namespace Hive.Standby;

/// <summary>Tells when the fenced pods of a node are certainly dead. It counts only time that this leader has seen.</summary>
public sealed class FenceWatch
{
    /// <summary>A drone kills its fenced pods within this time after the end of its session.</summary>
    public const int KillSeconds = 4;

    private const string Unreachable = "node.kubernetes.io/unreachable", OutOfService = "node.kubernetes.io/out-of-service";

    private readonly Dictionary<string, (Time? Lost, TimeSpan Since)> _silent = [];

    /// <param name="node">Null if the Node was deleted.</param>
    /// <param name="now">The leader's monotonic time.</param>
    public bool Observe(string name, Node? node, bool hasSession, TimeSpan now)
    {
        NodeCondition? ready = node?.Status.Conditions.Find(NodeConditionType.Ready);
        if (hasSession || (node is not null && ready?.Status != ConditionStatus.Unknown))
        {
            _silent.Remove(name);
            return false;
        }
        if (!_silent.TryGetValue(name, out var seen) || seen.Lost != ready?.LastTransitionTime)
        {
            _silent[name] = seen = (ready?.LastTransitionTime, now);
        }
        bool HasTaint(string key) => node?.Spec.Taints.Any(taint => taint.Key == key && taint.Effect == TaintEffect.NoExecute) == true;

        // Without a taint, the controllers still expect the node, as after a power cut of all machines.
        if (node is not null && !HasTaint(Unreachable) && !HasTaint(OutOfService)) return false;
        bool mayBeAbsent = node is null || (node.Metadata.Annotations.ContainsKey(NodeAbsence.Annotation) && !HasTaint(OutOfService));
        return (now - seen.Since).TotalSeconds > KillSeconds + (mayBeAbsent ? NodeAbsence.Seconds : 0);
    }
}
