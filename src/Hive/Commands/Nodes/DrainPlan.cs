using Hive.Objects;

namespace Hive.Commands.Nodes;

/// <summary>Decides which pods a drain evicts, by the rules of <c>kubectl drain --ignore-daemonsets</c>.</summary>
/// <param name="Refusals">The losses that the caller has not allowed. Nothing may be evicted unless this is empty.</param>
internal sealed record DrainPlan(IReadOnlyList<Pod> Evicted, IReadOnlyList<string> Refusals)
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
            if (!losesFiles && pod.Spec.Volumes.Any(volume => volume.EmptyDir is not null && !ServesOnlyTheStart(pod, volume)))
            {
                refusals.Add($"{NameOf(pod)} would lose the files of an emptyDir; --delete-emptydir-data allows that");
            }
        }
        return new DrainPlan(evicted, refusals);
    }

    public static string NameOf(Pod pod) => $"pod {pod.Namespace}/{pod.Name}";

    /// <summary>True if only init containers mount the volume. The next pod runs them again.</summary>
    private static bool ServesOnlyTheStart(Pod pod, Volume volume)
    {
        bool Mounts(Container container) => container.VolumeMounts.Any(mount => mount.Name == volume.Name);

        IEnumerable<Container> sidecars = pod.Spec.InitContainers.Where(container => container.RestartPolicy == "Always");
        return pod.Spec.InitContainers.Any(Mounts) && !pod.Spec.Containers.Concat(sidecars).Any(Mounts);
    }
}
