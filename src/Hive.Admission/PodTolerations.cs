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
        if (call.IsCreate && call.New is Pod pod)
        {
            call.New = NodeFailureTolerations.Add(pod, call.Cluster.Settings.Get(SettingTable.EvictAfter));
        }
        return null;
    }
}
