namespace Hive.Operations.Verdicts;

/// <summary>The pods that an object makes.</summary>
public static class WorkloadPods
{
    /// <summary>Returns null for a kind that makes no pods.</summary>
    public static PodTemplateSpec? TemplateOf(HiveObject value) => value switch
    {
        Deployment deployment => deployment.Spec.Template,
        ReplicaSet set => set.Spec.Template,
        StatefulSet set => set.Spec.Template,
        DaemonSet set => set.Spec.Template,
        Job job => job.Spec.Template,
        CronJob job => job.Spec.JobTemplate.Spec.Template,
        Pod pod => new() { Metadata = pod.Metadata, Spec = pod.Spec },
        _ => null,
    };
}
