using System.Globalization;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>Warns if a workload asks for many more pods than the nodes can hold, which is usually a typing error.</summary>
public sealed class PodDemand : IAdmissionRule
{
    /// <summary>Maximum number of pods of one workload that wait for a node. Further ones are created later.</summary>
    public const int WaitingPods = 1_000;

    /// <summary>The number of pods that an object wants to run at the same time. Null if it is no workload.</summary>
    public static int? Of(HiveObject? workload) => workload switch
    {
        Deployment deployment => deployment.Spec.Replicas ?? 1,
        ReplicaSet set => set.Spec.Replicas ?? 1,
        StatefulSet set => set.Spec.Replicas ?? 1,
        ReplicationController controller => controller.Spec.Replicas ?? 1,
        Job job => Of(job.Spec),
        CronJob cron => cron.Spec.Suspend == true ? 0 : Of(cron.Spec.JobTemplate.Spec),
        HorizontalPodAutoscaler autoscaler => autoscaler.Spec.MinReplicas ?? 1,
        _ => null,
    };

    public Status? Admit(AdmissionCall call)
    {
        if (Of(call.New) is not (> WaitingPods and int wanted) || wanted <= Of(call.Old)) return null;
        long room = call.Cluster.All<Node>()
            .Sum(node => node.Status.Allocatable.TryGetValue("pods", out Quantity pods) ? Math.Clamp(pods.Value, 0, int.MaxValue) : 0);
        if (wanted <= room) return null;
        call.Warnings.Add(string.Create(CultureInfo.InvariantCulture,
            $"{wanted:N0} pods are requested, but all nodes together hold {room:N0}; at most {WaitingPods:N0} will wait for a node"));
        return null;
    }

    private static int Of(JobSpec job) => job.Suspend == true ? 0 : Math.Min(job.Parallelism ?? 1, job.Completions ?? int.MaxValue);
}
