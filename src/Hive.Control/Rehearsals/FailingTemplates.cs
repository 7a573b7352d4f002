using Hive.Objects;

namespace Hive.Control.Rehearsals;

/// <summary>
/// The pod templates that fail now: none of their pods is ready, and one has crashed, lacks its
/// image or has missed its probes. A rehearsal runs no containers, so it assumes that they go on failing.
/// </summary>
internal sealed class FailingTemplates
{
    /// <summary>A container without probes may take this long to be reported as ready.</summary>
    private const int StartSeconds = 10;

    private static readonly string[] Failures =
        ["CrashLoopBackOff", "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName", "RunContainerError"];

    private readonly SortedDictionary<string, Pod> _examples = new(StringComparer.Ordinal);

    public FailingTemplates(IEnumerable<Pod> pods, DateTimeOffset now)
    {
        foreach (IGrouping<string, Pod> alike in pods.Where(PodStatuses.IsActive).GroupBy(TemplateOf))
        {
            if (alike.Any(PodStatuses.IsReady)) continue;
            if (alike.FirstOrDefault(pod => Fails(pod, now)) is { } example) _examples[alike.Key] = example;
        }
    }

    /// <summary>A failing pod with the same template. Null if there is none.</summary>
    public Pod? ExampleFor(Pod pod) => _examples.GetValueOrDefault(TemplateOf(pod));

    private static string TemplateOf(Pod pod) => OwnerFacts.ControllerOf(pod) is { } owner
        ? $"{owner.Uid}/{pod.Metadata.Labels.GetValueOrDefault("controller-revision-hash")}"
        : $"{pod.Metadata.Uid}/{string.Join(' ', pod.Spec.Containers.Select(container => container.Image))}";

    private static bool Fails(Pod pod, DateTimeOffset now) => pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses).Any(
        status => !status.Ready && (Failures.Contains(status.State.Waiting?.Reason) || status.State.Terminated is { ExitCode: not 0 }
            || status.LastState.Terminated is { ExitCode: not 0 } || HasMissedProbes(pod, status, now)));

    private static bool HasMissedProbes(Pod pod, ContainerStatus status, DateTimeOffset now)
    {
        if (status.State.Running?.StartedAt is not { } started) return false;
        if (pod.Spec.Containers.FirstOrDefault(container => container.Name == status.Name) is not { } container) return false;
        long allowed = StartSeconds + Seconds(container.StartupProbe) + Seconds(container.ReadinessProbe);
        return (now - started.ToDateTimeOffset()).TotalSeconds > allowed;
    }

    private static long Seconds(Probe? probe) =>
        probe is null ? 0 : probe.InitialDelaySeconds + ((long)probe.PeriodSeconds * probe.FailureThreshold);
}
