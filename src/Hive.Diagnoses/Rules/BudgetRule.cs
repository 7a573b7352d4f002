namespace Hive.Diagnoses;

/// <summary>A disruption budget allows no eviction although all its pods are healthy, and one of them is on a cordoned node.</summary>
internal static class BudgetRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (PodDisruptionBudget budget in space.Each<PodDisruptionBudget>())
        {
            PodDisruptionBudgetStatus status = budget.Status;
            string? failure = status.Conditions.FirstOrDefault(condition => condition.Reason == "SyncFailed")?.Message;
            if (failure is null && status.DesiredHealthy < status.ExpectedPods) continue;
            if (failure is null && status is { ExpectedPods: 0, CurrentHealthy: 0 }) continue;
            LabelIndex<Pod> cordoned = space.Once("cordoned pods", "", () => CordonedPods(space));
            Node[] nodes = [.. cordoned.Matching(budget.Spec.Selector).Select(pod => pod.Spec.NodeName).Distinct()
                .Select(name => space.Cluster.Find<Node>("", name)!)];
            if (nodes.Length == 0) continue;
            string names = Words.List(nodes.Select(node => node.Name));
            var (cause, remedy) = failure is not null || status.ExpectedPods == 0
                ? ($"the expected number of pods is not known: {Words.Quote(failure ?? "no controller requests them")}",
                    "Set minAvailable to a number.")
                : ($"it needs {status.DesiredHealthy} of {status.ExpectedPods} pods, so none may be evicted",
                    "Add a replica, or allow one pod to be unavailable.");
            yield return new Trouble(space.Cluster.NameOf(budget), $"blocks the drain of {names}",
                new Finding("disruption-budget", cause, remedy) { Would = $"block the drain of {names}" })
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
