using Hive.Objects;

namespace Hive.Admission;

/// <summary>Finds the nodes on which a successor of a pod could run.</summary>
public static class PodMobility
{
    /// <summary>The nodes, except the pod's own, that its selectors and volumes allow. Their state and room do not matter.</summary>
    public static IEnumerable<Node> OtherNodes(Pod pod, IClusterReader cluster)
    {
        if (MirrorPod.Is(pod)) return [];
        List<NodeSelector?> required = [pod.Spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution];
        foreach (string name in SharedClaims(pod))
        {
            // Where a missing claim or volume will be is not known. So the pod counts as bound to its node.
            if (cluster.Find<PersistentVolumeClaim>(pod.Namespace, name) is not { Spec.VolumeName.Length: > 0 } claim
                || cluster.Find<PersistentVolume>("", claim.Spec.VolumeName) is not { } volume)
            {
                return [];
            }
            required.Add(volume.Spec.NodeAffinity?.Required);
        }
        return cluster.All<Node>().Where(node => node.Name != pod.Spec.NodeName
            && NodeSelection.HasLabels(node, pod.Spec.NodeSelector) && required.All(selector => NodeSelection.Matches(node, selector)));
    }

    /// <summary>The claims that a successor would use, too. It gets new ephemeral ones.</summary>
    public static IEnumerable<string> SharedClaims(Pod pod) =>
        pod.Spec.Volumes.Select(volume => volume.PersistentVolumeClaim?.ClaimName).OfType<string>();
}
