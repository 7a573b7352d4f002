namespace Hive.Diagnoses;

/// <summary>Reads the status of a pod.</summary>
internal static class PodStates
{
    /// <summary>True if the pod should become ready, and is not.</summary>
    public static bool IsAwaited(Pod pod) => !PodStatuses.IsReady(pod) && PodStatuses.IsActive(pod);

    /// <summary>When a pod that is not ready was last ready, or was created.</summary>
    public static Time? DownSince(Pod pod) =>
        pod.Status.Conditions.Find(PodConditionType.Ready)?.LastTransitionTime ?? pod.Metadata.CreationTimestamp;

    /// <summary>
    /// True if a pod that is not ready has been ready with the containers that still run. A pod's first
    /// status may come a little after their start.
    /// </summary>
    public static bool WasReady(Pod pod) => !PodStatuses.IsReady(pod) && pod.Status.ContainerStatuses.Count > 0
        && pod.Status.ContainerStatuses.All(
            status => status.RestartCount == 0 && DownSince(pod) - status.State.Running?.StartedAt > DiagnosisLimits.ShortGrace);

    /// <summary>Why a pod has failed.</summary>
    public static string EndOf(Pod pod) =>
        pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses)
            .FirstOrDefault(status => status.State.Terminated is { ExitCode: not 0 }) is { } failed && pod.Status.Message.Length == 0
            ? $"container {failed.Name} {ExitOf(failed.State.Terminated!)}"
            : Words.Quote($"{pod.Status.Reason} {pod.Status.Message}".TrimEnd('.'));

    public static string ExitOf(ContainerStateTerminated end) =>
        ContainerEnds.IsLost(end) ? "was lost with its machine or its runtime" : $"exits with code {end.ExitCode}{MeaningOf(end)}";

    private static string MeaningOf(ContainerStateTerminated end) => end switch
    {
        { Reason: "OOMKilled" } => " (out of memory)",
        { ExitCode: 126 } => " (a command is not executable)",
        { ExitCode: 127 } => " (a command was not found)",
        { ExitCode: 134 } => " (SIGABRT)",
        { ExitCode: 137 } => " (SIGKILL)",
        { ExitCode: 139 } => " (SIGSEGV)",
        { ExitCode: 143 } => " (SIGTERM)",
        _ => "",
    };
}
