using Hive.Control.Scheduling;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>A claim that needs a node for its copy.</summary>
internal sealed record PlacementRequest(ClaimName Claim, long Bytes)
{
    /// <summary>The node that the user or an interrupted command has chosen. Only its disk is checked.</summary>
    public string? Required { get; init; }

    /// <summary>Is chosen if it suits.</summary>
    public string? Preferred { get; init; }

    /// <summary>The claims that the backup has from the same node. They may belong to a workload that Hive cannot read.</summary>
    public IReadOnlyList<ClaimName> Neighbours { get; init; } = [];

    /// <summary>The nodes that cannot take it, each with the reason.</summary>
    public IReadOnlyDictionary<string, string> Excluded { get; init; } = new Dictionary<string, string>();
}

/// <summary>The node for claims that must lie together.</summary>
/// <param name="Node">Null if no node can take them.</param>
/// <param name="Problem">Why not, or why their pods may have to wait on that node.</param>
internal sealed record PlacedClaims(IReadOnlyList<ClaimName> Claims, string? Node, string? Problem);

/// <summary>Puts the volumes of each workload on one node where its pods can run, and whose disk has room. Pure.</summary>
internal sealed class CopyPlacement
{
    private const string NameLabel = "kubernetes.io/hostname";

    private readonly ClaimUsers _users;
    private readonly Node[] _nodes;
    private readonly Namespace[] _spaces;
    private readonly Dictionary<string, long> _freeBytes;

    /// <summary>The pods that take room, with those that will follow the volumes placed so far.</summary>
    private readonly List<Pod> _pods;

    /// <summary>The node of each claim that has a usable volume, or that is placed.</summary>
    private readonly Dictionary<ClaimName, string> _homes = [];

    /// <param name="objects">Nodes, namespaces, volumes, pods and workloads.</param>
    /// <param name="freeBytes">For each node whose drone answers.</param>
    public CopyPlacement(IReadOnlyList<HiveObject> objects, IReadOnlyDictionary<string, long> freeBytes)
    {
        _users = new ClaimUsers(objects);
        _freeBytes = new(freeBytes);
        _nodes = [.. objects.OfType<Node>().Where(node => freeBytes.ContainsKey(node.Name))];
        _spaces = [.. objects.OfType<Namespace>()];
        _pods = [.. objects.OfType<Pod>().Where(pod => freeBytes.ContainsKey(pod.Spec.NodeName))];
        foreach (PersistentVolume volume in objects.OfType<PersistentVolume>())
        {
            if (volume is not { Status.Phase: PersistentVolumePhase.Bound, Spec.ClaimRef: { } held }) continue;
            if (LocalStorage.NodeOf(volume) is { } node && freeBytes.ContainsKey(node)) _homes[new(held.Namespace, held.Name)] = node;
        }
    }

    public List<PlacedClaims> Place(IReadOnlyList<PlacementRequest> requests)
    {
        HashSet<ClaimName> moving = [.. requests.Select(request => request.Claim)];
        foreach (ClaimName claim in moving) _homes.Remove(claim);
        _pods.RemoveAll(pod => moving.Overlaps(ClaimName.AllOf(pod)));

        List<PlacedClaims> placed = [];
        // Those with the least choice go first.
        foreach (Group group in GroupsOf(requests).OrderBy(CountNodesFor).ThenByDescending(group => group.Bytes).ToArray())
        {
            (string? node, string? problem) = Choose(group);
            if (node is not null) Reserve(group, node);
            placed.Add(new PlacedClaims([.. group.Requests.Select(request => request.Claim)], node, problem));
        }
        Invariant.Check(placed.Sum(one => one.Claims.Count) == requests.Count);
        return placed;
    }

    private IEnumerable<Group> GroupsOf(IReadOnlyList<PlacementRequest> requests)
    {
        var open = requests.ToDictionary(request => request.Claim);
        foreach (PlacementRequest first in requests)
        {
            if (!open.Remove(first.Claim)) continue;
            List<PlacementRequest> members = [first];
            List<ClaimUser> users = [];
            for (int at = 0; at < members.Count; at++)
            {
                ClaimUser[] own = _users.Of(members[at].Claim);
                users.AddRange(own);
                foreach (ClaimName other in own.SelectMany(user => ClaimName.AllOf(user.Pod)))
                {
                    if (open.Remove(other, out PlacementRequest? member)) members.Add(member);
                }
            }
            yield return new Group(members, [.. users.Select(user => user.Pod).DistinctBy(pod => pod.Metadata.Uid)]);
        }
    }

    private int CountNodesFor(Group group) => _nodes.Count(node => FindObstacle(group, node) is null);

    private (string? Node, string? Problem) Choose(Group group)
    {
        Node[] possible = [.. Rank(group, _nodes.Where(node => FindObstacle(group, node) is null))];
        if (possible.Length == 0)
        {
            string[] obstacles = [.. _nodes.Select(node => FindObstacle(group, node)!).Distinct().DefaultIfEmpty("no node is Ready")];
            return (null, BackupStatus.Summary(obstacles));
        }
        if (group.Pods.Length == 0) return (possible[0].Name, null);

        // Free memory and other pods can change, so these only rank the nodes.
        var scheduler = PlacementSurvey.Of([.. _nodes, .. _spaces, .. _pods]);
        Pod? Unfit(Node node) => group.Pods.FirstOrDefault(pod => scheduler.FindObstacles(Pinned(pod, node)) is not null);
        Node chosen = possible.FirstOrDefault(node => Unfit(node) is null) ?? possible[0];
        string? shortage = Unfit(chosen) is { } unfit
            ? $"{chosen.Name} cannot run the pod {unfit.Name} now, because of its free resources or its other pods"
            : null;
        return (chosen.Name, FindPodObstacle(group, chosen) ?? shortage);
    }

    private IOrderedEnumerable<Node> Rank(Group group, IEnumerable<Node> nodes)
    {
        string space = group.Requests[0].Claim.Namespace;
        HashSet<string?> ofNeighbours = [.. group.Requests.SelectMany(one => one.Neighbours).Select(_homes.GetValueOrDefault)];
        return nodes.OrderByDescending(node => group.Requests.Exists(request => request.Preferred == node.Name))
            .ThenByDescending(node => ofNeighbours.Contains(node.Name))
            .ThenBy(node => node.Spec.Taints.Count)
            // The pods of a StatefulSet often should not share a node.
            .ThenBy(node => _homes.Count(home => home.Key.Namespace == space && home.Value == node.Name))
            .ThenByDescending(node => _freeBytes[node.Name]);
    }

    private string? FindObstacle(Group group, Node node)
    {
        string? required = group.Requests.Select(request => request.Required).FirstOrDefault(name => name is not null);
        if (required is not null && required != node.Name) return $"only {required} may take it";
        if (required is null && FindPodObstacle(group, node) is { } obstacle) return obstacle;
        if (group.Requests.Find(request => request.Excluded.ContainsKey(node.Name)) is { } barred) return barred.Excluded[node.Name];
        long free = _freeBytes[node.Name];
        return group.Bytes <= free ? null : $"{node.Name} has {ByteSize.Text(free)} free, and needs {ByteSize.Text(group.Bytes)}";
    }

    private string? FindPodObstacle(Group group, Node node)
    {
        foreach (Pod pod in group.Pods)
        {
            if (pod.Spec.NodeName is { Length: > 0 } named && named != node.Name) return $"the pod {pod.Name} names the node {named}";
            foreach (ClaimName claim in ClaimName.AllOf(pod))
            {
                if (_homes.TryGetValue(claim, out string? home) && home != node.Name) return $"its pods also use {claim.Name} on {home}";
            }
        }
        return NodeFit.Obstacle(node, group.Pods);
    }

    private void Reserve(Group group, string node)
    {
        _freeBytes[node] -= group.Bytes;
        Invariant.Check(_freeBytes[node] >= 0);
        foreach (PlacementRequest request in group.Requests) _homes[request.Claim] = node;
        foreach (Pod pod in group.Pods)
        {
            string name = $"planned:{_pods.Count}";
            var metadata = new ObjectMeta { Namespace = pod.Namespace, Name = name, Uid = name, Labels = pod.Metadata.Labels };
            _pods.Add(new Pod { Metadata = metadata, Spec = pod.Spec with { NodeName = node } });
        }
    }

    /// <summary>The pod as the scheduler would see it if its volumes were on the node.</summary>
    private static Pod Pinned(Pod pod, Node node) => new()
    {
        Metadata = pod.Metadata with { OwnerReferences = [] },
        Spec = pod.Spec with { NodeName = "", Volumes = [], NodeSelector = pod.Spec.NodeSelector.With(NameLabel, node.Name) },
    };

    /// <summary>Claims that pods tie together, with those pods.</summary>
    private sealed record Group(List<PlacementRequest> Requests, Pod[] Pods)
    {
        public long Bytes => Requests.Sum(request => request.Bytes);
    }
}
