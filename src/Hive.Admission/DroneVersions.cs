using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Keeps a pod from a node whose drone would ignore one of its fields. Hive's scheduler avoids such
/// nodes, so this concerns pods that name their node, ephemeral containers, and other schedulers.
/// </summary>
public sealed class DroneVersions : IAdmissionRule
{
    /// <summary>Earlier releases let a pod with these features name any node.</summary>
    private static readonly ApiFeature[] Tolerated = [KubeletFeatures.UserNamespaces, ApiFeatures.PodLevelResources];

    public Status? Admit(AdmissionCall call)
    {
        if (call.IsDelete || call.Subresource == "status") return null;
        if (call.New is not Pod { Spec.NodeName.Length: > 0 } pod || MirrorPod.Is(pod)) return null;
        IEnumerable<ApiFeature> added = KubeletFeatures.NeededBy(pod.Spec).Except(Tolerated);
        if (call.Old is Pod { Spec.NodeName.Length: > 0 } old) added = added.Except(KubeletFeatures.NeededBy(old.Spec));
        return added.Select(feature => Check(call, pod, feature)).FirstOrDefault(refusal => refusal is not null);
    }

    private static Status? Check(AdmissionCall call, Pod pod, ApiFeature feature)
    {
        Node? node = call.Cluster.Find<Node>("", pod.Spec.NodeName);
        if (node is null || KubeletFeatures.IsKnownTo(node, feature)) return null;
        return AdmissionErrors.Forbidden(call,
            $"the pod uses the feature {feature.Name}, which the drone of node {node.Name} lacks. Upgrade that node, or choose another");
    }
}
