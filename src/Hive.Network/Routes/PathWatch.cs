using System.Collections.Immutable;
using Hive.Network.Pods;
using Hive.Objects;

namespace Hive.Network.Routes;

/// <summary>
/// Probes the paths to the pods of other nodes: a working path every 10 s, a failing one every second.
/// Nodes that are not ready are left out, because their failure is known.
/// </summary>
internal sealed class PathWatch(PodNetwork pods, Func<IEnumerable<Node>> nodes, TimeProvider clock)
{
    private const int MostNamed = 5;
    private static readonly TimeSpan WorkingEvery = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan RoundEvery = TimeSpan.FromSeconds(1);
    private Dictionary<NodePath, long> _workedAt = [];

    /// <summary>Probes the paths that are due, and tells the pod network the results.</summary>
    public async Task ProbeAsync(CancellationToken cancellation)
    {
        ImmutableArray<NodePath> all = pods.Paths;
        HashSet<string> ready = all.IsEmpty ? [] : [.. nodes()
            .Where(node => node.Status.Conditions.Any(c => c is { Type: "Ready", Status: "True" })).Select(node => node.Name)];
        NodePath[] paths = [.. all.Where(path => ready.Contains(path.To.Node))];
        _workedAt = _workedAt.Where(known => clock.GetElapsedTime(known.Value) < WorkingEvery).ToDictionary();
        NodePath[] due = [.. paths.Where(path => !_workedAt.ContainsKey(path))];
        (bool Works, bool TunnelWorks)[] results = await Task.WhenAll(due.Select(path => path.ProbeAsync(cancellation)));
        cancellation.ThrowIfCancellationRequested();
        foreach ((NodePath path, (bool works, bool tunnelWorks)) in due.Zip(results))
        {
            if (works) _workedAt[path] = clock.GetTimestamp();
            pods.Probed(path, works, tunnelWorks);
        }
        pods.ReportPaths(Describe([.. paths.Where(pods.IsBroken)]));
    }

    private static string Describe(NodePath[] broken)
    {
        if (broken.Length == 0) return "";
        string named = string.Join(", ", broken.Take(MostNamed)
            .Select(path => $"{path.To.Node} ({path.To.Pods} at {path.To.Address}, connected {path.Way})"));
        return $"the pods' network of these nodes does not answer: {named}{(broken.Length > MostNamed ? ", and others" : "")}. "
            + $"Allow UDP port {NodeTunnel.Port} and the pods' addresses between the nodes; `hive doctor` names a firewall on a node";
    }
}
