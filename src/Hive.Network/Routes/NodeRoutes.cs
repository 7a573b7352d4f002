using System.Collections.Immutable;
using System.Net;
using Hive.Network.Kernel;
using Hive.Platform.Netlink;
using Microsoft.Extensions.Logging;

namespace Hive.Network.Routes;

/// <summary>
/// Maintains routes to the pods of other nodes. A node on the same network segment gets a normal
/// route, unless <see cref="PathChoice"/> finds that it does not work. If there is a router in between,
/// a VXLAN tunnel is used, because that router does not know the pods' addresses. Drones on this machine
/// need neither, because their pods have their own routes. Each address family has an instance of its own.
/// </summary>
internal sealed class NodeRoutes(NodeNames names, ILogger log)
{
    private readonly Dictionary<NodeRange, PathChoice> _choices = [];
    private string _told = "";

    /// <summary>The paths to all nodes on other machines.</summary>
    public ImmutableArray<NodePath> Paths { get; private set; } = [];

    /// <summary>The ways of the encrypted network, which has routes of its own. Null while it is off.</summary>
    public IReadOnlyDictionary<string, string>? EncryptedWays
    {
        get;
        set
        {
            // The failures of one kind of path say nothing about the other.
            if (field is null != value is null) _choices.Clear();
            field = value;
        }
    }

    public PathChoice ChoiceOf(NodePath path) => _choices.GetValueOrDefault(path.To);

    /// <summary>Takes the result of a probe. True if the routes must change.</summary>
    public bool Probed(NodePath path, bool works, bool tunnelWorks)
    {
        if (!_choices.TryGetValue(path.To, out PathChoice before)) return false;
        PathChoice after = _choices[path.To] = before.After(works, tunnelWorks);
        return after.UsesTunnel != before.UsesTunnel || after.TriesTunnel != before.TriesTunnel;
    }

    /// <summary>
    /// Creates exactly the routes to <paramref name="others"/>. If a node cannot be reached now,
    /// this is logged and tried again at the next call. It does not affect the routes to other nodes.
    /// </summary>
    /// <param name="gateway">This node's address in the pods' range. It is the source address of
    /// the node's own packets into a tunnel.</param>
    /// <param name="others">Ranges of the same address family as <paramref name="gateway"/>.</param>
    public void Apply(KernelPass pass, NodeTunnel tunnel, NodeRange own, IPAddress gateway, ImmutableArray<NodeRange> others)
    {
        KernelRoute[] present = [.. pass.Routes(own.Family).Where(route => route.Metric == names.RouteMetric && route.Gateway is not null)];
        foreach (NodeRange gone in _choices.Keys.Except(others).ToArray()) _choices.Remove(gone);
        foreach (NodeRange other in others) _choices.TryAdd(other, Recall(other, present));
        (NodeRange Node, Reach? Reach)[] remote = [.. others.Where(other => !other.Address.Equals(tunnel.Address))
            .Where(other => EncryptedWays is null && !IPAddress.IsLoopback(other.Address))
            .Select(other => (Node: other, Reach: other.Router is { } router ? RouteRequests.Find(pass.Kernel, router) : null))
            .Where(other => other.Reach is not { IsLocal: true })];
        bool IsNear(NodeRange other, Reach? reach) => reach is { IsOnSegment: true } && !own.NeedsTunnel && !other.NeedsTunnel;
        bool Tries(NodeRange other, Reach? reach) => IsNear(other, reach) && _choices[other].TriesTunnel;

        // The first address of each range is used for probes that always go through the tunnel.
        IPAddress? trial = remote.Any(other => Tries(other.Node, other.Reach)) ? own.Pods.BaseAddress : null;
        pass.EnsureOwnAddress(names.TrialLabel, own.Family, trial);
        var wanted = new HashSet<IPNetwork>();
        Paths = [.. remote.Select(other =>
        {
            var path = new NodePath(other.Node, gateway, Tries(other.Node, other.Reach) ? trial : null, "");
            return path with { Way = Connect(pass, tunnel, path, IsNear(other.Node, other.Reach), wanted) };
        })];
        if (EncryptedWays is { } ways)
        {
            Paths = [.. others.Where(to => ways.ContainsKey(to.Node)).Select(to => new NodePath(to, gateway, null, ways[to.Node]))];
        }
        foreach (KernelRoute old in present.Where(route => !wanted.Contains(route.To)))
        {
            KernelPass.Delete(pass.Kernel, RouteRequests.Remove(old));
        }
        string now = string.Join(", ", Paths.Select(path => $"{path.To.Node} {path.Way}"));
        if (now != _told && now.Length > 0) log.Ways(now);
        _told = now;
    }

    /// <summary>The choice of this drone's previous process, which the routes show.</summary>
    private static PathChoice Recall(NodeRange other, KernelRoute[] present) => present.Any(route => route.To == TrialOf(other))
        ? new PathChoice { TriesTunnel = true, UsesTunnel = present.Any(route => route.To == other.Pods && route.OnLink) }
        : default;

    private static IPNetwork TrialOf(NodeRange node) => AddressRange.Only(node.Pods.BaseAddress);

    /// <summary>Writes the routes to one node and adds their targets to <paramref name="wanted"/>. Returns the way in words.</summary>
    private string Connect(KernelPass pass, NodeTunnel tunnel, NodePath path, bool isNear, HashSet<IPNetwork> wanted)
    {
        NodeRange other = path.To;
        string what = $"the route to {other.Pods} on {other.Node}";
        pass.Postpone(what);
        bool isDirect = isNear && !_choices[other].UsesTunnel && TryDirect();
        if (isDirect && path.Trial is null) return "directly";
        try
        {
            if (other.Address.AddressFamily != tunnel.Address.AddressFamily || RouteRequests.Find(pass.Kernel, other.Address) is null)
            {
                return isDirect ? "directly" : $"not at all (no route to {other.Address})";
            }
            var route = new KernelRoute(
                other.Pods, tunnel.Reach(other), other.Pods.BaseAddress, path.Gateway, names.RouteMetric, OnLink: true);
            if (path.Trial is not null) Ensure($"the route to {TrialOf(other)}", route with { To = TrialOf(other), Source = path.Trial });
            if (isDirect) return "directly";
            Ensure(what, route);
            return NodePath.Tunnelled;
        }
        catch (NetlinkException refused)
        {
            return isDirect
                ? $"directly (the kernel refuses the tunnel: {refused.Message})"
                : $"not at all (the kernel refuses the route: {refused.Message})";
        }

        bool TryDirect()
        {
            try
            {
                Ensure(what, new KernelRoute(other.Pods, Gateway: other.Router, Metric: names.RouteMetric));
                return true;
            }
            catch (NetlinkException)
            {
                // The kernel does not accept the node as a gateway. The log then shows the tunnel as the way.
                return false;
            }
        }

        void Ensure(string name, KernelRoute route)
        {
            pass.EnsureRoute(name, route);
            wanted.Add(route.To);
        }
    }
}
