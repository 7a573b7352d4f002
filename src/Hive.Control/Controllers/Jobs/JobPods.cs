using System.Globalization;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// The pods of a job. Each has a finalizer until it is counted in the job's status. So a pod is
/// counted even if a user deletes it. Counting and removing the finalizer are one transaction, so
/// no pod is counted twice.
/// </summary>
internal static class JobPods
{
    private const string FailuresAnnotation = "batch.kubernetes.io/job-index-failure-count";
    private const string IgnoredAnnotation = "batch.kubernetes.io/job-index-ignored-failure-count";
    private const string IndexVariable = "JOB_COMPLETION_INDEX";

    public static bool IsTracked(Stored<Pod> pod) => pod.Metadata.Finalizers.Contains(JobLabels.Tracking);

    /// <summary>
    /// True if the pod belongs to the job with this name, or belonged to it before the job was
    /// deleted without its pods.
    /// </summary>
    public static bool WasMadeBy(Pod pod, string job) =>
        OwnerFacts.ControllerOf(pod) is { } owner
            ? owner.Kind == "Job" && owner.Name == job
            : pod.Metadata.Labels.Get(JobLabels.JobName) == job;

    /// <summary>True if the pod has ended, or was deleted before it had a node.</summary>
    public static bool HasEnded(Stored<Pod> pod) =>
        PodStatuses.HasEnded(pod.Value) || (pod.IsTerminating && pod.Value.Spec.NodeName.Length == 0);

    /// <summary>
    /// Removes the finalizer. If the pod was deleted and has ended, this also removes the pod.
    /// </summary>
    public static void Untrack(PlanBuilder plan, Stored<Pod> pod)
    {
        Pod untracked = Untracked(pod.Value);
        if (pod.IsTerminating && untracked.Metadata.Finalizers.Count == 0 && HasEnded(pod)) plan.Remove(pod);
        else plan.Replace(pod, untracked);
    }

    public static Pod Untracked(Pod pod) => pod with
    {
        Metadata = pod.Metadata with { Finalizers = [.. pod.Metadata.Finalizers.Where(finalizer => finalizer != JobLabels.Tracking)] },
    };

    /// <summary>The index of a pod of an indexed job. -1 if it has none.</summary>
    public static int IndexOf(HiveObject pod) =>
        int.TryParse(pod.Metadata.Annotations.Get(JobLabels.CompletionIndex), NumberStyles.None, CultureInfo.InvariantCulture,
            out int index) ? index : -1;

    /// <summary>Number of earlier failures of pods with the same index.</summary>
    public static int EarlierFailures(Pod pod) => Number(pod, FailuresAnnotation);

    public static PodTemplateSpec Template(PodTemplateSpec template) =>
        template with { Metadata = template.Metadata with { Finalizers = [.. template.Metadata.Finalizers, JobLabels.Tracking] } };

    /// <param name="failed">The last pod of this index, if there was one.</param>
    public static PodTemplateSpec Template(Job job, int index, Pod? failed)
    {
        var template = Template(job.Spec.Template);
        string text = index.ToString(CultureInfo.InvariantCulture);
        var annotations = template.Metadata.Annotations.With(JobLabels.CompletionIndex, text);
        if (job.Spec.BackoffLimitPerIndex is not null)
        {
            int failures = Number(failed, FailuresAnnotation), ignored = Number(failed, IgnoredAnnotation);
            if (failed is not null && JobFailureRules.ActionFor(job, failed) == PodFailurePolicyAction.Ignore) ignored++;
            else if (failed is not null) failures++;
            annotations = annotations.With(FailuresAnnotation, failures.ToString(CultureInfo.InvariantCulture));
            if (ignored > 0) annotations = annotations.With(IgnoredAnnotation, ignored.ToString(CultureInfo.InvariantCulture));
        }
        var variable = new EnvVar
        {
            Name = IndexVariable,
            ValueFrom = new EnvVarSource
            {
                FieldRef = new ObjectFieldSelector { ApiVersion = "v1", FieldPath = $"metadata.labels['{JobLabels.CompletionIndex}']" },
            },
        };
        return template with
        {
            Metadata = template.Metadata with
            {
                Annotations = annotations,
                Labels = template.Metadata.Labels.With(JobLabels.CompletionIndex, text),
            },
            Spec = template.Spec with
            {
                Hostname = $"{job.Name}-{text}",
                Containers = [.. template.Spec.Containers.Select(container => WithVariable(container, variable))],
                InitContainers = [.. template.Spec.InitContainers.Select(container => WithVariable(container, variable))],
            },
        };
    }

    /// <summary>The end time of a finished pod, taken from its containers if possible.</summary>
    public static Time EndedAt(Pod pod)
    {
        Time? deleted = pod.Metadata.DeletionTimestamp?.AddSeconds(-(pod.Metadata.DeletionGracePeriodSeconds ?? 0));
        Time last = deleted ?? pod.Metadata.CreationTimestamp ?? default;
        foreach (var status in pod.Status.ContainerStatuses)
        {
            if (status.State.Terminated?.FinishedAt is { } finished && finished > last) last = finished;
        }
        return last;
    }

    private static int Number(Pod? pod, string annotation) =>
        int.TryParse(pod?.Metadata.Annotations.Get(annotation), NumberStyles.None, CultureInfo.InvariantCulture, out int value) ? value : 0;

    private static Container WithVariable(Container container, EnvVar variable) =>
        container.Env.Any(env => env.Name == variable.Name) ? container : container with { Env = [.. container.Env, variable] };
}
