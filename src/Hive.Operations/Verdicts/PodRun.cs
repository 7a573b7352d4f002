namespace Hive.Operations.Verdicts;

/// <summary>A container, and how often it has restarted.</summary>
/// <param name="HasCrashed">True if its program has caused its last end.</param>
public sealed record ContainerRestarts(string Name, int Count, bool HasCrashed);

/// <summary>A pod, and how often its containers have restarted.</summary>
public sealed record PodRun(string Name, string Uid, IReadOnlyList<ContainerRestarts> Containers)
{
    public int Restarts => Containers.Sum(container => container.Count);

    public static PodRun Of(Pod pod)
    {
        IEnumerable<ContainerRestarts> containers = RolloutRules.ContainersOf(pod)
            .Select(status => new ContainerRestarts(status.Name, status.RestartCount, HasCrashed(pod, status)));
        return new PodRun(pod.Name, pod.Metadata.Uid, [.. containers]);
    }

    /// <summary>Counts the restarts since an earlier look at this pod, without those that follow an outage.</summary>
    public int CountCrashesSince(PodRun earlier) =>
        Containers.Where(container => container.HasCrashed).Sum(container => container.Count - earlier.RestartsOf(container.Name));

    private static bool HasCrashed(Pod pod, ContainerStatus status)
    {
        ContainerStateTerminated? end = status.State.Terminated ?? status.LastState.Terminated;
        if (end is null || ContainerEnds.IsOutage(end)) return false;

        // After a reboot, an init container runs again although it has succeeded.
        bool isMeantToEnd = pod.Spec.InitContainers.Any(init => init.Name == status.Name && init.RestartPolicy != RestartPolicy.Always);
        return end.ExitCode != 0 || !isMeantToEnd;
    }

    private int RestartsOf(string name) => Containers.FirstOrDefault(container => container.Name == name)?.Count ?? 0;
}
