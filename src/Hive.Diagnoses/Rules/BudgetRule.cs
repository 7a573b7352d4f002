namespace Hive.Diagnoses;

/// <summary>A disruption budget allows no eviction although all its pods are healthy, and one of them is on a cordoned node.</summary>
internal static class BudgetRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (PodDisruptionBudget budget in space.Each<PodDisruptionBudget>())
        {
            PodDisruptionBudgetStatus status = budget.Status;
            if (status.ExpectedPods == 0 || status.DesiredHealthy < status.ExpectedPods) continue;
            LabelIndex<Pod> cordoned = space.Once("cordoned pods", "", () => CordonedPods(space));
            Node[] nodes = [.. cordoned.Matching(budget.Spec.Selector).Select(pod => pod.Spec.NodeName).Distinct()
                .Select(name => space.Cluster.Find<Node>("", name)!)];
            if (nodes.Length == 0) continue;
            string names = Words.List(nodes.Select(node => node.Name));
            yield return new Trouble(space.Cluster.NameOf(budget), $"blocks the drain of {names}",
                new Finding("disruption-budget", $"it needs {status.DesiredHealthy} of {status.ExpectedPods} pods, so none may be evicted",
                    "Add a replica, or allow one pod to be unavailable.")
                { Would = $"block the drain of {names}" })
            {
                Affected = [.. nodes.Select(space.Cluster.NameOf)],
            };
        }
    }

    private static LabelIndex<Pod> CordonedPods(NamespaceView space) => new(
        space.All<Pod>().Where(pod => !PodStates.IsFinished(pod))
            .Where(pod => space.Cluster.Find<Node>("", pod.Spec.NodeName) is { Spec.Unschedulable: true })
            .DistinctBy(pod => (pod.Spec.NodeName, pod.Metadata.Labels)),
        pod => pod.Metadata.Labels, space.Budget);
}
