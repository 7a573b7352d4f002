using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Assigns to each node the lowest free part of the pods' range, for each address family of the
/// cluster. All nodes share one key, and a key with a write in progress is not reconciled. So each
/// decision sees the previous one, and no range is assigned twice.
/// </summary>
public sealed class NodeIpamController(AddressRanges ranges) : IController
{
    private static readonly ObjectKey Together = new(Resources.Nodes, "", "");

    public string Name => "node-ipam-controller";

    public Priority Priority => Priority.User;

    public void Begin(IView view, IWakeList wake) => wake.Add(Together);

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.Nodes, static (in change, _, wake) =>
        {
            if (change.Before is null || change.After is null || change.Is<Node>()?.Spec.PodCIDR.Length == 0) wake.Add(Together);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name);
        var taken = new HashSet<string>(StringComparer.Ordinal);
        var waiting = new List<Stored<Node>>();
        foreach (var node in view.All<Node>())
        {
            taken.UnionWith(node.Value.Spec.PodCIDRs);
            if (!node.IsTerminating && MissingOf(node.Value).Any()) waiting.Add(node);
        }
        var next = new int[ranges.All.Count];
        foreach (var node in waiting)
        {
            var assigned = node.Value.Spec.PodCIDRs.ToList();
            foreach (int family in MissingOf(node.Value))
            {
                var range = ranges.All[family];
                while (next[family] < NodeRanges.Count(range) && taken.Contains($"{NodeRanges.At(range, next[family])}")) next[family]++;
                if (next[family] == NodeRanges.Count(range))
                {
                    plan.TellOnce(node, EventWriting.Warning, "CIDRNotAvailable",
                        $"The address range for pods, {range}, has no free subnet for this node. Remove nodes that are gone, or set a "
                        + "larger podRange in the cluster file of each queen and restart them one by one; other nodes keep their subnets");
                    return plan.Build();
                }
                assigned.Add($"{NodeRanges.At(range, next[family]++)}");
            }
            plan.Try(() =>
            {
                plan.Replace(node, node.Value with { Spec = node.Value.Spec with { PodCIDR = assigned[0], PodCIDRs = assigned } });
                // The first subnet is the one write that every new node gets.
                if (node.Value.Spec.PodCIDRs.Count > 0) return;
                plan.Tell(node, EventWriting.Normal, "RegisteredNode", $"Registered Node {node.Key.Name} in Controller");
            });
            if (plan.IsFull) break;
        }
        if (plan.IsFull) plan.LookAgainNow();
        return plan.Build();
    }

    /// <summary>Indexes of the cluster's ranges of which the node has no part. A cluster that becomes dual-stack adds one.</summary>
    private IEnumerable<int> MissingOf(Node node) =>
        Enumerable.Range(0, ranges.All.Count).Where(
            i => node.Spec.PodCIDRs.All(own => AddressFamilies.Of(own.Split('/')[0]) != ranges.Families[i]));
}
