using System.Collections.Immutable;
using Hive.Network.Pods;
using Hive.Network.Routes;
using Hive.Objects;

namespace Hive.Network.Keepers;

/// <summary>
/// Probes the paths to the pods of other nodes: a working path every 3 to 10 s, a failing one every second.
/// Nodes that are not ready for another reason are left out, because their failure is known.
/// </summary>
internal sealed class PathWatch(PodNetwork pods, Func<IEnumerable<Node>> nodes, Func<bool> hasQueens, TimeProvider clock)
{
    private const int MostNamed = 5, LossesToReport = 6;
    private const int ShortestPauseSeconds = 3, LongestPauseSeconds = 10;
    public static readonly TimeSpan RoundEvery = TimeSpan.FromSeconds(1);
    private readonly SilentNodes _silent = new();
    private readonly DeadNodes _dead = new();
    private Dictionary<NodePath, long> _workedAt = [];

    /// <summary>The paths whose last probe has lost its large packet, with the number of such probes in a row.</summary>
    private Dictionary<NodePath, int> _losses = [];

    /// <summary>Probes the paths that are due, and tells the pod network the results. Returns the <see cref="DeadNodes"/>.</summary>
    public async Task<IReadOnlySet<string>> ProbeAsync(CancellationToken cancellation)
    {
        ImmutableArray<NodePath> all = pods.Paths;
        HashSet<string> ready = all.IsEmpty ? [] : [.. nodes()
            .Where(NodeReadiness.IsReady).Select(node => node.Name)];
        string[] isolated = all.IsEmpty ? [] : [.. nodes().Where(NodeIsolation.IsIsolated).Select(node => node.Name)];
        ready.UnionWith(isolated);
        var pause = TimeSpan.FromSeconds(Math.Clamp(ready.Count, ShortestPauseSeconds, LongestPauseSeconds));
        NodePath[] paths = [.. all.Where(path => ready.Contains(path.To.Node))];
        _workedAt = _workedAt.Where(known => clock.GetElapsedTime(known.Value) < pause).ToDictionary();
        NodePath[] due = [.. paths.Where(path => !_workedAt.ContainsKey(path))];
        (PathState State, bool TunnelWorks)[] results = await Task.WhenAll(due.Select(path => path.ProbeAsync(cancellation)));
        cancellation.ThrowIfCancellationRequested();
        var losses = new Dictionary<NodePath, int>();
        HashSet<string> answering = [.. _workedAt.Keys.Select(path => path.To.Node)];
        foreach ((NodePath path, (PathState state, bool tunnelWorks)) in due.Zip(results))
        {
            if (state == PathState.Works) _workedAt[path] = clock.GetTimestamp();
            if (state == PathState.LosesLargePackets) losses[path] = Math.Min(_losses.GetValueOrDefault(path) + 1, LossesToReport);
            if (state != PathState.Silent || tunnelWorks) answering.Add(path.To.Node);
            // The tunnel would lose large packets too, so such a path keeps its way.
            pods.Probed(path, state != PathState.Silent, tunnelWorks);
        }
        _losses = losses;
        pods.ReportEncryption(allAnswer: paths.All(path => path.IsEncrypted && _workedAt.ContainsKey(path)));
        HashSet<string> watched = [.. paths.Select(path => path.To.Node)];
        string[] silent = _silent.After(watched, answering, isolated);
        pods.ReportPaths(Describe(
            [.. paths.Where(pods.IsBroken)], [.. paths.Where(path => losses.GetValueOrDefault(path) == LossesToReport)],
            watched.Count < NodeIsolation.FewestWitnesses ? [] : silent));
        return _dead.After(watched.Except(answering), hasQueens());
    }

    private string Describe(NodePath[] broken, NodePath[] narrow, string[] silent)
    {
        var problems = new List<string>();
        if (pods.Encryption.Problem is { Length: > 0 } own) problems.Add(own);
        int port = pods.Encryption.Ways is null ? NodeTunnel.Port : Encryption.TunnelDevice.FirstPort;
        if (broken.Length > 0)
        {
            problems.Add($"the pods' network of these nodes does not answer: {Name(broken)}. "
                + $"Allow UDP port {port} and the pods' addresses between the nodes; `hive doctor` names a firewall on a node");
        }
        if (narrow.Length > 0)
        {
            problems.Add($"large packets to these nodes are lost: {Name(narrow)}. "
                + "Lower the MTU of the nodes' interfaces to what the network carries, and restart the pods");
        }
        if (silent.Length > 0) problems.Add(NodeIsolation.Report(silent.Take(MostNamed)));
        return string.Join("; ", problems);
    }

    private static string Name(NodePath[] paths) => string.Join(", ", paths.Take(MostNamed)
        .Select(path => $"{path.To.Node} ({path.To.Pods} at {path.To.Address}, connected {path.Way})"))
        + (paths.Length > MostNamed ? ", and others" : "");
}
