namespace Hive.Diagnoses;

/// <summary>A disruption budget can allow no eviction, or its pods stay unready, and one of them is on a cordoned node.</summary>
internal static class BudgetRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (PodDisruptionBudget budget in space.Each<PodDisruptionBudget>())
        {
            PodDisruptionBudgetStatus status = budget.Status;
            string? failure = status.Conditions.FirstOrDefault(condition => condition.Reason == "SyncFailed")?.Message;
            bool hasRoom = failure is null && status.DesiredHealthy < status.ExpectedPods;
            if (hasRoom && (status.CurrentHealthy > status.DesiredHealthy || space.Cluster.IsPlan)) continue;
            if (failure is null && status is { ExpectedPods: 0, CurrentHealthy: 0 }) continue;
            LabelIndex<Pod> cordoned = space.Once("cordoned pods", "", () => CordonedPods(space));
            Node[] nodes = [.. cordoned.Matching(budget.Spec.Selector).Where(pod => !hasRoom || IsKept(pod, budget))
                .Select(pod => pod.Spec.NodeName).Distinct().Select(name => space.Cluster.Find<Node>("", name)!)];
            if (nodes.Length == 0 || (hasRoom && !HasStuckPod(space, budget))) continue;
            string names = Words.List(nodes.Select(node => node.Name));
            var (cause, remedy) = failure is not null || status.ExpectedPods == 0
                ? ($"the expected number of pods is not known: {Words.Quote(failure ?? "no controller requests them")}",
                    "Set minAvailable to a number.")
                : hasRoom ? ($"it needs {status.DesiredHealthy} ready pods, and {status.CurrentHealthy} of {status.ExpectedPods} are ready",
                    "Mend the pods. With unhealthyPodEvictionPolicy: AlwaysAllow, the budget lets those go that are not ready.")
                : ($"it needs {status.DesiredHealthy} of {status.ExpectedPods} pods, so none may be evicted",
                    "Add a replica, or allow one pod to be unavailable.");
            yield return new Trouble(space.Cluster.NameOf(budget), $"blocks the drain of {names}",
                new Finding("disruption-budget", cause, remedy) { Would = $"block the drain of {names}", Severity = Severity.Warning })
            {
                Affected = [.. nodes.Select(space.Cluster.NameOf)],
            };
        }
    }

    private static bool IsKept(Pod pod, PodDisruptionBudget budget) => PodStatuses.IsReady(pod)
        || (pod.Status.Phase == PodPhase.Running && budget.Status.CurrentHealthy < budget.Status.DesiredHealthy
            && budget.Spec.UnhealthyPodEvictionPolicy != UnhealthyPodEvictionPolicyType.AlwaysAllow);

    /// <summary>In a normal drain, a budget only waits for a new pod to start.</summary>
    private static bool HasStuckPod(NamespaceView space, PodDisruptionBudget budget)
    {
        bool IsStuck(Pod pod) => PodStates.IsAwaited(pod) && (pod.Status.ContainerStatuses.Any(one => one.RestartCount > 0)
            || space.Cluster.HasLasted(PodStates.DownSince(pod), DiagnosisLimits.StartGrace));
        LabelIndex<Pod> stuck = space.Once("stuck pods", "",
            () => new LabelIndex<Pod>(space.All<Pod>().Where(IsStuck), pod => pod.Metadata.Labels, space.Budget));
        return stuck.Matching(budget.Spec.Selector).Any();
    }

    private static LabelIndex<Pod> CordonedPods(NamespaceView space) => new(
        space.All<Pod>().Where(pod => !PodStatuses.HasEnded(pod))
            .Where(pod => space.Cluster.Find<Node>("", pod.Spec.NodeName) is { Spec.Unschedulable: true })
            .DistinctBy(pod => (pod.Spec.NodeName, pod.Metadata.Labels, pod.Status.Phase, PodStatuses.IsReady(pod))),
        pod => pod.Metadata.Labels, space.Budget);
}
