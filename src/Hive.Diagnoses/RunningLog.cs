namespace Hive.Diagnoses;

/// <summary>The log of a running container. Only its drone has it, so the caller of the rules adds its last lines.</summary>
public sealed record RunningLog(string Node, string Namespace, string Pod, string Container)
{
    /// <summary>Makes the evidence of a diagnosis from the end of the log.</summary>
    public static IEnumerable<string> EvidenceOf(string log) => log
        .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .TakeLast(DiagnosisLimits.Lines)
        .Select(line => $"log: {Words.Quote(line)}");

    /// <summary>Returns null if the caller may not read the log.</summary>
    internal static RunningLog? Of(PodCase pod, ContainerCase container) =>
        pod.Cluster.MayReadLog(pod.Pod) ? new(pod.Pod.Spec.NodeName, pod.Pod.Namespace, pod.Pod.Name, container.Spec.Name) : null;
}
