using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Hive.Objects;

namespace Hive.Network;

/// <summary>The location of a node's pods in one address family.</summary>
/// <param name="Address">The node's primary address, which can be of another family.</param>
/// <param name="Pods">The address range of its pods.</param>
public sealed record NodeRange(string Node, IPAddress Address, IPNetwork Pods)
{
    private readonly IPAddress? _router;

    /// <summary>True if the node has <see cref="NodeTunnels.Label"/>.</summary>
    public bool NeedsTunnel { get; init; }

    public AddressFamily Family => Pods.BaseAddress.AddressFamily;

    /// <summary>
    /// The node's address in the family of its pods, to which other nodes on the segment can send the
    /// pods' packets. Null if it has none.
    /// </summary>
    public IPAddress? Router
    {
        get => _router ?? (Address.AddressFamily == Family ? Address : null);
        init => _router = Address.Equals(value) ? null : value;
    }

    /// <summary>
    /// The ranges of all nodes that have one, sorted by name. A node's ranges keep their order. Pure.
    /// </summary>
    public static ImmutableArray<NodeRange> Of(IEnumerable<Node> nodes)
    {
        var found = ImmutableArray.CreateBuilder<NodeRange>();
        foreach (Node node in nodes.OrderBy(n => n.Metadata.Name, StringComparer.Ordinal))
        {
            IPAddress[] addresses = AddressesOf(node);
            if (addresses.Length == 0) continue;
            foreach (string text in node.Spec.PodCIDRs.Count > 0 ? node.Spec.PodCIDRs : [node.Spec.PodCIDR])
            {
                if (AddressText.Range(text) is not { } pods) continue;
                found.Add(new NodeRange(node.Metadata.Name, addresses[0], pods)
                {
                    Router = addresses.FirstOrDefault(a => a.AddressFamily == pods.BaseAddress.AddressFamily),
                    NeedsTunnel = NodeTunnels.IsForced(node),
                });
            }
        }
        return found.ToImmutable();
    }

    /// <summary>The node's own addresses, the primary one first.</summary>
    public static IPAddress[] AddressesOf(Node node) =>
        [.. node.Status.Addresses.Where(a => a.Type == "InternalIP")
            .Select(a => AddressText.Address(a.Address)).OfType<IPAddress>()];
}
