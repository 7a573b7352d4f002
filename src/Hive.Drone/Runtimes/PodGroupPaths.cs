using Hive.Drone.Contracts;

namespace Hive.Drone.Runtimes;

/// <summary>A pod with its own requests or limits has a control group between that of all pods and those of its containers.</summary>
internal static class PodGroupPaths
{
    /// <summary>Why pods cannot have such a group, and what to do. Null if they can.</summary>
    /// <param name="pods">See <see cref="IContainerRuntime.ControlGroup"/>.</param>
    public static string? LackBelow(string? pods) => pods switch
    {
        null => "the drone cannot write the control groups of containers. Run the drone and its engine as root",
        PidLimits.Slice => "systemd manages the engine's control groups. Give each container limits of its own, "
            + "use the process runtime, or set the engine's cgroup driver to cgroupfs",
        _ => null,
    };

    public static string Of(string pods, PodUid pod) => $"{pods}/pod-{Path.GetFileName(pod.Value)}";

    /// <summary>The group directly above that of a container.</summary>
    public static string ParentOf(string pods, ContainerSpec spec) => spec.PodAmounts is null ? pods : Of(pods, spec.Pod.Uid);
}
