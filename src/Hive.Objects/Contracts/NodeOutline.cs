namespace Hive.Objects.Contracts;

/// <summary>
/// The part of a node that the network of other nodes needs. Each drone follows all nodes. With
/// whole nodes, the traffic for their heartbeats would grow with the square of the cluster's size.
/// </summary>
public static class NodeOutline
{
    public const string Shape = "NodeOutline", Group = "hive.io", Version = "v1";

    /// <summary>Asks for outlines in a list or watch of nodes. A queen of an earlier release sends whole nodes.</summary>
    public const string Accept = $"application/json;as={Shape};g={Group};v={Version},application/json";

    /// <summary>A node with this label announces no addresses of load balancers.</summary>
    public const string NoBalancingLabel = "node.kubernetes.io/exclude-from-external-load-balancers";

    public const string ZoneLabel = "topology.kubernetes.io/zone";

    public static Node Of(Node node) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = node.Name,
            Uid = node.Metadata.Uid,
            ResourceVersion = node.Metadata.ResourceVersion,
            Labels = StringMap.FromPairs(node.Metadata.Labels.Where(IsNeeded)),
            Annotations = StringMap.FromPairs(node.Metadata.Annotations.Where(IsNeeded)),
        },
        Spec = new NodeSpec { PodCIDR = node.Spec.PodCIDR, PodCIDRs = node.Spec.PodCIDRs },
        Status = new NodeStatus
        {
            Addresses = [.. node.Status.Addresses.Where(address => address.Type == "InternalIP")],
            Conditions =
            [
                .. node.Status.Conditions.Where(condition => condition.Type == "Ready")
                    .Select(ready => new NodeCondition { Type = ready.Type, Status = StatusOf(node, ready) }),
            ],
        },
    };

    /// <summary>True if the outlines differ in nothing but their resourceVersion.</summary>
    public static bool AreSame(Node left, Node right) => Content(left).AsSpan().SequenceEqual(Content(right));

    /// <summary>
    /// A silent node stays ready here until it is lost. So it keeps the addresses of load balancers as long as
    /// its pods keep their traffic, and drones of all releases agree on that.
    /// </summary>
    private static string StatusOf(Node node, NodeCondition ready) => NodeLoss.IsOnlySilent(node) ? ConditionStatus.True : ready.Status;

    private static byte[] Content(Node node) => HiveJson.Write(Of(node with { Metadata = node.Metadata with { ResourceVersion = "" } }));

    private static bool IsNeeded(KeyValuePair<string, string> pair) =>
        pair.Key is NoBalancingLabel or ZoneLabel || pair.Key.StartsWith(Group + "/", StringComparison.Ordinal);
}
