using System.Globalization;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Determines which pods are deleted first if there are too many. The order is that documented for
/// Kubernetes' ReplicaSets: pods without a node first, then pending pods, pods that are not ready,
/// pods with a lower deletion cost, pods on nodes with more replicas, pods that became ready later,
/// pods with more restarts, younger pods. The name decides the rest.
/// </summary>
public static class DeletionOrder
{
    private const string CostAnnotation = "controller.kubernetes.io/pod-deletion-cost";

    /// <summary>Returns the pods in the order in which they should be deleted.</summary>
    public static List<Stored<Pod>> Sort(IReadOnlyList<Stored<Pod>> pods)
    {
        var crowd = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var pod in pods) crowd[pod.Value.Spec.NodeName] = crowd.GetValueOrDefault(pod.Value.Spec.NodeName) + 1;
        var sorted = new List<Stored<Pod>>(pods);
        sorted.Sort((left, right) => Compare(left, right, crowd));
        return sorted;
    }

    private static int Compare(Stored<Pod> left, Stored<Pod> right, Dictionary<string, int> crowd)
    {
        int order = (left.Value.Spec.NodeName.Length > 0).CompareTo(right.Value.Spec.NodeName.Length > 0);
        if (order == 0) order = PhaseRank(left.Value).CompareTo(PhaseRank(right.Value));
        if (order == 0) order = PodStatuses.IsReady(left.Value).CompareTo(PodStatuses.IsReady(right.Value));
        if (order == 0) order = Cost(left.Value).CompareTo(Cost(right.Value));
        if (order == 0) order = crowd[right.Value.Spec.NodeName].CompareTo(crowd[left.Value.Spec.NodeName]);
        if (order == 0) order = ReadySince(right.Value).CompareTo(ReadySince(left.Value));
        if (order == 0) order = Restarts(right.Value).CompareTo(Restarts(left.Value));
        if (order == 0) order = right.CreatedAt.CompareTo(left.CreatedAt);
        return order != 0 ? order : left.Key.CompareTo(right.Key);
    }

    private static int PhaseRank(Pod pod) => pod.Status.Phase switch { PodPhase.Running => 2, PodPhase.Unknown => 1, _ => 0 };

    private static long Cost(Pod pod) =>
        long.TryParse(pod.Metadata.Annotations.Get(CostAnnotation), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture,
            out long cost) ? cost : 0;

    private static Time ReadySince(Pod pod) => PodRules.Condition(pod, PodConditionType.Ready)?.LastTransitionTime ?? default;

    private static int Restarts(Pod pod)
    {
        int most = 0;
        foreach (var container in pod.Status.ContainerStatuses) most = Math.Max(most, container.RestartCount);
        return most;
    }
}
