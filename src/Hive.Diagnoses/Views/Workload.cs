namespace Hive.Diagnoses;

/// <summary>What all kinds that make pods have in common.</summary>
/// <param name="Wanted">The number of pods that should be there now.</param>
/// <param name="Present">The number of pods that exist, according to the status.</param>
internal sealed record Workload(HiveObject Object, PodTemplateSpec Template, int Wanted, int Present, int Ready)
{
    public string Uid => Object.Metadata.Uid;

    /// <summary>True if the controller reports that all pods exist and have the present template. They need not be ready.</summary>
    public bool IsRolledOut => Wanted > 0 && Present == Wanted && Object switch
    {
        Deployment one => one.Status.ObservedGeneration == one.Metadata.Generation && one.Status.UpdatedReplicas == Wanted,
        StatefulSet one => one.Status.ObservedGeneration == one.Metadata.Generation && one.Status.UpdatedReplicas == Wanted,
        DaemonSet one => one.Status.ObservedGeneration == one.Metadata.Generation && one.Status.UpdatedNumberScheduled == Wanted,
        _ => false,
    };

    /// <summary>Null for any other kind.</summary>
    public static Workload? Of(HiveObject value) => value switch
    {
        Deployment one => new(one, one.Spec.Template, one.Spec.Replicas ?? 1, one.Status.Replicas, one.Status.ReadyReplicas),
        StatefulSet one => new(one, one.Spec.Template, one.Spec.Replicas ?? 1, one.Status.Replicas, one.Status.ReadyReplicas),
        ReplicaSet one => new(one, one.Spec.Template, one.Spec.Replicas ?? 1, one.Status.Replicas, one.Status.ReadyReplicas),
        ReplicationController one =>
            new(one, one.Spec.Template ?? new(), one.Spec.Replicas ?? 1, one.Status.Replicas, one.Status.ReadyReplicas),
        DaemonSet one =>
            new(one, one.Spec.Template, one.Status.DesiredNumberScheduled, one.Status.CurrentNumberScheduled, one.Status.NumberReady),
        Job one => new(one, one.Spec.Template, WantedBy(one), one.Status.Active, one.Status.Ready ?? 0),
        CronJob one => new(one, one.Spec.JobTemplate.Spec.Template, 0, 0, 0),
        _ => null,
    };

    /// <summary>Equal for the pods of one workload that were made from the same template.</summary>
    public static string VersionOf(Pod pod) =>
        pod.Metadata.Labels.Get("pod-template-hash") ?? pod.Metadata.Labels.Get("controller-revision-hash") ?? "";

    private static int WantedBy(Job job)
    {
        if (job.Spec.Suspend == true || job.Status.Conditions.Any(one => one is { Type: "Complete" or "Failed", Status: "True" })) return 0;
        int parallel = job.Spec.Parallelism ?? 1;
        return job.Spec.Completions is { } all ? Math.Min(parallel, all - job.Status.Succeeded) : job.Status.Succeeded > 0 ? 0 : parallel;
    }
}
