namespace Hive.Operations;

/// <summary>Decides which pods a drain evicts, by the rules of <c>kubectl drain --ignore-daemonsets</c>.</summary>
/// <param name="Refusals">The losses that the caller has not allowed. Nothing may be evicted unless this is empty.</param>
public sealed record DrainPlan(IReadOnlyList<Pod> Evicted, IReadOnlyList<string> Refusals)
{
    /// <summary>The losses that no option controls.</summary>
    public IEnumerable<string> Warnings => Evicted.Where(pod => PodStatuses.IsActive(pod) && KeptFiles.AreWanted(pod))
        .Select(pod => $"{NameOf(pod)} loses the files outside its volumes, as with a new version");

    public static DrainPlan Of(IEnumerable<Pod> pods, bool losesPods, bool losesFiles)
    {
        Pod[] evicted = [.. pods.Where(pod => !MirrorPod.Is(pod) && OwnerFacts.ControllerOf(pod)?.Kind != "DaemonSet")];
        List<string> refusals = [];
        foreach (Pod pod in evicted.Where(PodStatuses.IsActive))
        {
            if (!losesPods && OwnerFacts.ControllerOf(pod) is null)
            {
                refusals.Add($"no controller would bring back {NameOf(pod)}; --force allows that");
            }
            if (!losesFiles && LosesEmptyDir(pod))
            {
                refusals.Add($"{NameOf(pod)} would lose the files of an emptyDir; --delete-emptydir-data allows that");
            }
        }
        return new DrainPlan(evicted, refusals);
    }

    /// <summary>Tells a user what a drain that allows all losses would do.</summary>
    public static IEnumerable<string> Preview(Pod[] pods)
    {
        DrainPlan plan = Of(pods, losesPods: true, losesFiles: true);
        yield return $"The node takes no new pods, and {plan.Evicted.Count} of its pods will be evicted. Pods of DaemonSets stay.";
        (string Text, Func<Pod, bool> Concerns)[] losses =
        [
            ("No controller brings these back", pod => OwnerFacts.ControllerOf(pod) is null),
            ("These lose the data of their emptyDir volumes", LosesEmptyDir),
            ("These lose the files outside their volumes", KeptFiles.AreWanted),
            ("These wait for the node, if their volumes lie on it", pod => PodClaims.Of(pod).Any()),
        ];
        foreach ((string text, Func<Pod, bool> concerns) in losses)
        {
            string[] names = [.. plan.Evicted.Where(PodStatuses.IsActive).Where(concerns).Select(pod => $"{pod.Namespace}/{pod.Name}")];
            if (names.Length > 0) yield return $"{text}: {string.Join(", ", names)}.";
        }
    }

    public static string NameOf(Pod pod) => $"pod {pod.Namespace}/{pod.Name}";

    private static bool LosesEmptyDir(Pod pod) =>
        pod.Spec.Volumes.Any(volume => volume.EmptyDir is not null && !ServesOnlyTheStart(pod, volume));

    /// <summary>True if only init containers mount the volume. The next pod runs them again.</summary>
    private static bool ServesOnlyTheStart(Pod pod, Volume volume)
    {
        bool Mounts(Container container) => container.VolumeMounts.Any(mount => mount.Name == volume.Name);

        IEnumerable<Container> sidecars = pod.Spec.InitContainers.Where(container => container.RestartPolicy == "Always");
        return pod.Spec.InitContainers.Any(Mounts) && !pod.Spec.Containers.Concat(sidecars).Any(Mounts);
    }
}
