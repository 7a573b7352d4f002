using Hive.Objects;

namespace Hive.Admission;

/// <summary>Warns the writer of a Deployment about a <see cref="RolloutOverlap"/>.</summary>
public sealed class RolloutOverlapWarning : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call is not { New: Deployment deployment, Subresource: "", IsDelete: false }) return null;
        if (ControllerWrites.IsController(call.Writer)) return null;
        foreach (string name in RolloutOverlap.ClaimsOf(deployment))
        {
            PersistentVolumeClaim? claim = call.Cluster.Find<PersistentVolumeClaim>(deployment.Namespace, name);
            PersistentVolume? volume = call.Cluster.Find<PersistentVolume>("", claim?.Spec.VolumeName ?? "");
            if (RolloutOverlap.Judge(deployment, claim, volume, call.Cluster.Settings) != OverlapVerdict.TwoWriters) continue;
            call.Warnings.Add($"deployment/{deployment.Name}: {RolloutOverlap.Describe(name)}. {RolloutOverlap.Remedy}");
            break;
        }
        return null;
    }
}
