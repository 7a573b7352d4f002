using Hive.Control.Scheduling;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>A node and its pods of one DaemonSet, during a reconcile.</summary>
internal sealed class DaemonNode
{
    private readonly string _hash;
    private readonly HashSet<ObjectKey> _available = [];
    private bool _created;

    private DaemonNode(string name, bool shouldRun, bool mayStay, string hash)
    {
        Name = name;
        ShouldRun = shouldRun;
        MayStay = mayStay;
        _hash = hash;
    }

    public string Name { get; }
    public bool ShouldRun { get; }
    public bool MayStay { get; }
    public List<Stored<Pod>> Living { get; } = [];
    public List<Stored<Pod>> Stopping { get; } = [];
    public List<Stored<Pod>> Finished { get; } = [];

    /// <summary>The oldest pod that has not ended.</summary>
    public Stored<Pod>? Oldest => Living.Concat(Stopping).MinBy(pod => pod.CreatedAt);

    public bool HasPod => _created || Living.Count + Stopping.Count > 0;
    public bool HasNewPod => _created || Living.Any(IsNew);
    public bool IsAvailable => Living.Any(IsReady);

    public bool IsNew(Stored<Pod> pod) => pod.Metadata.Labels.Get(TemplateRevisions.HashLabel) == _hash;

    /// <summary>True if the pod has been ready for the minimum time.</summary>
    public bool IsReady(Stored<Pod> pod) => _available.Contains(pod.Key);

    public static IReadOnlyList<DaemonNode> All(
        IView view, OwnedPods pods, PodTemplateSpec template, string hash, int minReadySeconds, PlanBuilder plan)
    {
        var shape = PodShape.Of(new Pod { Metadata = template.Metadata, Spec = template.Spec });
        var nodes = new SortedDictionary<string, DaemonNode>(StringComparer.Ordinal);
        foreach (var node in view.All<Node>())
        {
            var (shouldRun, mayStay) = node.IsTerminating
                ? (false, true)
                : DaemonPlacement.Judge(node.Value, shape, template.Spec.NodeName);
            nodes.Add(node.Key.Name, new DaemonNode(node.Key.Name, shouldRun, mayStay, hash));
        }
        foreach (var pod in pods.Living)
        {
            if (!nodes.TryGetValue(DaemonPlacement.NodeOf(pod.Value), out var node)) continue;
            node.Living.Add(pod);
            if (PodRules.IsAvailable(pod, minReadySeconds, plan)) node._available.Add(pod.Key);
        }
        foreach (var pod in pods.Stopping) nodes.GetValueOrDefault(DaemonPlacement.NodeOf(pod.Value))?.Stopping.Add(pod);
        foreach (var pod in pods.Finished) nodes.GetValueOrDefault(DaemonPlacement.NodeOf(pod.Value))?.Finished.Add(pod);
        return [.. nodes.Values];
    }

    public void Create(OwnedPods pods, PodTemplateSpec template) => _created |= pods.Create(DaemonPlacement.For(Name, template));

    public void Delete(OwnedPods pods, Stored<Pod> pod)
    {
        if (!pods.Delete(pod)) return;
        Living.Remove(pod);
        Finished.Remove(pod);
        // The pod runs until its node has stopped it. A pod without a node does not run.
        if (pod.Value.Spec.NodeName.Length > 0 && !PodStatuses.HasEnded(pod.Value)) Stopping.Add(pod);
    }
}
