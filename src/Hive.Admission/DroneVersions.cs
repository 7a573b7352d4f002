using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Keeps a pod from a node whose drone would ignore one of its fields. Hive's scheduler avoids such
/// nodes, so this concerns pods that name their node, and other schedulers.
/// </summary>
public sealed class DroneVersions : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.IsDelete || call.Old is Pod { Spec.NodeName.Length: > 0 }) return null;
        if (call.New is not Pod { Spec.NodeName.Length: > 0 } pod || MirrorPod.Is(pod)) return null;
        if (KubeletFeatures.NeededBy(pod.Spec) is not { } feature) return null;
        Node? node = call.Cluster.Find<Node>("", pod.Spec.NodeName);
        if (node is null || KubeletFeatures.IsKnownTo(node, feature)) return null;
        return AdmissionErrors.Forbidden(call,
            $"the pod uses the feature {feature.Name}, which the drone of node {node.Name} lacks. Upgrade that node, or choose another");
    }
}
