using System.Globalization;
using System.Text;
using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>
/// Why no node can run a pod: each reason with its number of nodes. Uses the texts of
/// kube-scheduler.
/// </summary>
public sealed class FilterSummary
{
    private readonly SortedDictionary<string, int> _reasons = new(StringComparer.Ordinal);
    private readonly HashSet<string> _scarce = [];
    private Verdict _verdicts;
    private int _nodes;

    /// <summary>
    /// True if a node would fit but has changes that the view does not contain yet. The pod is then
    /// tried again later.
    /// </summary>
    public bool AnyFits { get; private set; }

    public void Add(NodeColumns nodes, int slot, PodShape shape, Verdict verdict)
    {
        _nodes++;
        _verdicts |= verdict;
        if (verdict.HasFlag(Verdict.Extended)) _scarce.UnionWith(ScarceExtended(nodes.At(slot)!, shape));
        AnyFits |= verdict == Verdict.Fits;
        foreach (string reason in Reasons(nodes, slot, shape, verdict)) _reasons[reason] = _reasons.GetValueOrDefault(reason) + 1;
    }

    public PlacementObstacles ToObstacles() => new(_verdicts, _scarce, ToString());

    /// <summary>Reads the obstacles back from the message that this class or kube-scheduler has written for a pod.</summary>
    public static PlacementObstacles Read(string message, PodSpec pod)
    {
        bool Says(string text) => message.Contains(text, StringComparison.Ordinal);

        Verdict reasons = Says(SchedulerReasons.Taint) ? Verdict.Taint : Verdict.Fits;
        foreach (var (flag, text) in Texts)
        {
            if (Says(text)) reasons |= flag;
        }
        string[] scarce = [.. PodResources.Requests(pod).Keys.Where(name => Says(SchedulerReasons.Insufficient(name)))];
        return new PlacementObstacles(reasons, scarce, message);
    }

    /// <summary>The texts for a node's verdict. Empty if the pod fits.</summary>
    public static IEnumerable<string> Reasons(NodeColumns nodes, int slot, PodShape shape, Verdict verdict)
    {
        var row = nodes.At(slot)!;
        if (verdict.HasFlag(Verdict.Taint))
        {
            var taint = Feasibility.FirstUntolerated(row, shape)!;
            yield return $"{SchedulerReasons.Taint} {{{taint.Key}: {taint.Value}}}";
        }
        if (verdict.HasFlag(Verdict.Extended))
        {
            foreach (string name in ScarceExtended(row, shape)) yield return SchedulerReasons.Insufficient(name);
        }
        foreach (var (flag, text) in Texts)
        {
            if (verdict.HasFlag(flag)) yield return text;
        }
    }

    private static IEnumerable<string> ScarceExtended(NodeColumns.Row row, PodShape shape)
    {
        foreach (var (name, amount) in shape.Extended)
        {
            if (row.FreeExtended.GetValueOrDefault(name) < amount) yield return name;
        }
    }

    private static readonly (Verdict Flag, string Text)[] Texts =
    [
        (Verdict.Cordoned, SchedulerReasons.Cordoned),
        (Verdict.Selector, SchedulerReasons.Selector),
        (Verdict.VolumeElsewhere, SchedulerReasons.VolumeElsewhere),
        (Verdict.NoVolume, "node(s) didn't find available persistent volumes to bind"),
        (Verdict.NoStorage, "node(s) did not have enough free storage"),
        (Verdict.VolumeLimit, "node(s) exceed max volume count"),
        (Verdict.OldDrone, "node(s) need an upgrade for a field of this pod"),
        (Verdict.Cpu, SchedulerReasons.Insufficient("cpu")),
        (Verdict.Memory, SchedulerReasons.Insufficient("memory")),
        (Verdict.Ephemeral, SchedulerReasons.Insufficient("ephemeral-storage")),
        (Verdict.Pods, "Too many pods"),
        (Verdict.Reserved, "node(s) had their room reserved for pods that displace others"),
        (Verdict.Port, SchedulerReasons.Port),
        (Verdict.Spread, SchedulerReasons.Spread),
        (Verdict.Affinity, SchedulerReasons.Affinity),
        (Verdict.AntiAffinity, SchedulerReasons.AntiAffinity),
    ];

    /// <summary><c>0/3 nodes are available: 1 Insufficient cpu, 2 node(s) were unschedulable.</c></summary>
    public override string ToString()
    {
        if (_nodes == 0) return "no nodes available to schedule pods";
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"0/{_nodes} nodes are available: ");
        text.AppendJoin(", ", _reasons.Select(reason => $"{reason.Value.ToString(CultureInfo.InvariantCulture)} {reason.Key}"));
        return text.Append('.').ToString();
    }

    /// <summary>
    /// True if both messages contain the same reasons, whatever the numbers. The condition is
    /// written only when the reasons change. Otherwise every change in a large cluster would
    /// rewrite all waiting pods.
    /// </summary>
    public static bool SameReasons(string left, string right) =>
        string.Equals(WithoutNumbers(left), WithoutNumbers(right), StringComparison.Ordinal);

    private static string WithoutNumbers(string message) => string.Concat(message.Where(c => !char.IsAsciiDigit(c)));
}
