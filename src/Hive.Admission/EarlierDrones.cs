using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// An existing workload keeps losing the fields that earlier releases dropped, until all drones know them.
/// Otherwise its unchanged manifest would replace running pods by ones that their nodes cannot take.
/// </summary>
public sealed class EarlierDrones : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        bool isWorkloadUpdate = call.Old is not (null or Pod) && PodSpecs.Of(call.New) is not null;
        if (!isWorkloadUpdate || ControllerWrites.IsController(call.Writer)) return null;
        foreach ((ApiFeature feature, string path) in FeatureFields.NewIn(call.New, call.Old))
        {
            if (!KubeletFeatures.FormerlyDropped.Contains(feature)) continue;
            Node? earlier = call.Cluster.All<Node>().FirstOrDefault(node => !KubeletFeatures.IsKnownTo(node, feature));
            if (earlier is null) continue;
            call.New = FeatureFields.Without(call.New, feature);
            call.Warnings.Add($"{path}: dropped, because node {earlier.Name} has an earlier drone. Upgrade that node, and apply again");
        }
        return null;
    }
}
