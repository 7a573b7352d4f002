using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Control.Controllers;

/// <summary>The facts about a node's proxy on which the controllers of Ingresses and Gateways decide.</summary>
/// <param name="IsLeaving">The node is cordoned, or its drone stops. It still serves, but others are preferred.</param>
/// <param name="MayRun">The machine is ready, or its drone has announced a short absence.</param>
internal sealed record ServingNode(
    string Name, NodeProxy Proxy, string? IPv4, string? IPv6, bool IsReady, bool IsLeaving, bool IsExcluded, bool MayRun)
{
    /// <summary>True if a port that the routes need does not serve.</summary>
    private bool HasFault { get; init; }

    /// <summary>Nodes with a fault count only if all ready nodes have one. Their other port still serves.</summary>
    public static ServingNode[] AllOf(IView view)
    {
        ServingNode[] all = [.. view.All<Node>().Select(node => Of(node.Value)).OfType<ServingNode>()];
        ServingNode[] sound = [.. all.Where(node => !node.HasFault)];
        return sound.Any(node => node.IsReady) ? sound : all;
    }

    public static bool HasChanged(in Change change) => Of(change.Was<Node>()) != Of(change.Is<Node>());

    private static ServingNode? Of(Node? node)
    {
        if (node is null || NodeProxy.Of(node) is not { } proxy) return null;
        string? AddressIn(string family) => AddressClaims.NamedBy(node)
            .FirstOrDefault(address => AddressFamilies.Of(address) == family && !System.Net.IPAddress.IsLoopback(address))?.ToString();

        bool isLost = NodeLoss.IsLost(node);
        bool isReady = !isLost && NodeTaints.ReadyStatus(node) == ConditionStatus.True;
        return new(node.Name, proxy, AddressIn(IPFamily.IPv4), AddressIn(IPFamily.IPv6), isReady,
            IsLeaving: node.Spec.Unschedulable || proxy.IsStopping,
            IsExcluded: node.Metadata.Labels.ContainsKey(NodeOutline.NoBalancingLabel),
            MayRun: isReady || (!isLost && NodeAbsence.Until(node) is not null))
        {
            HasFault = !HiveIngress.IsServing(node),
        };
    }
}
