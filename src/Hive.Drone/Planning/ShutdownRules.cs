using Hive.Drone.Journal;
using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Planning;

/// <summary>
/// Journal entries after a drone has removed its own pods. They record that the drone ended the
/// containers. Otherwise the next start would find them missing and report an unknown cause.
/// </summary>
internal static class ShutdownRules
{
    /// <summary>128 and SIGTERM.</summary>
    private const int ExitCode = 143;

    public static IReadOnlyList<JournalEntry> AfterRemoval(JournalState state) =>
    [
        .. state.Pods.Select(pod => (pod.Key, Before: pod.Value.Record, After: Ended(pod.Value.Record)))
            .Where(pod => !pod.Before.Equals(pod.After)).Select(pod => new JournalEntry.Remembered(pod.Key, pod.After)),
    ];

    private static PodRecord Ended(PodRecord pod)
    {
        foreach ((string name, ContainerRecord container) in pod.Containers)
        {
            if (container.IsDown) continue;
            var exit = new ExitRecord(ExitCode, 0, NodeShutdown.ExitReason, "The drone removed its pods when it stopped", null, null, "");
            ContainerRecord ended = container with { Settled = container.Attempt, Ready = false, Stop = StopCause.None, LastExit = exit };
            pod = pod with { Containers = pod.Containers.SetItem(name, ended) };
        }
        return pod;
    }
}
