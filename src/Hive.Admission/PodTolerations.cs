using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Lets pods stay on a failed node for the time of <see cref="SettingTable.EvictAfter"/>, unless they
/// specify a time, as in Kubernetes.
/// </summary>
public sealed class PodTolerations : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.New is not Pod pod || call.Subresource.Length > 0) return null;
        // An update that leaves them out gets them back. The setting applies only to new pods.
        long seconds = call.Old is Pod old ? NodeFailureTolerations.DefaultOf(old) : call.Cluster.Settings.Get(SettingTable.EvictAfter);
        call.New = NodeFailureTolerations.Add(pod, seconds);
        return null;
    }
}
