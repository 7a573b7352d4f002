using Hive.Objects;

namespace Hive.Admission;

/// <summary>Copies the zone and region of a node to the labels of a pod, when the pod gets that node.</summary>
public sealed class TopologyLabels : IAdmissionRule
{
    private static readonly string[] Keys = ["topology.kubernetes.io/region", "topology.kubernetes.io/zone"];

    public Status? Admit(AdmissionCall call)
    {
        bool hadNode = call.Old is Pod { Spec.NodeName.Length: > 0 };
        if (hadNode || call.New is not Pod { Spec.NodeName.Length: > 0 } pod) return null;
        if (call.Cluster.Find<Node>("", pod.Spec.NodeName) is { } node) call.New = WithLabelsOf(node, pod);
        return null;
    }

    public static Pod WithLabelsOf(Node node, Pod pod)
    {
        foreach (string key in Keys)
        {
            if (node.Metadata.Labels.Get(key) is not { } value) continue;
            // The owner may select the pod by this label, and would replace a relabelled pod without end.
            if (pod.Metadata.OwnerReferences.Count > 0 && pod.Metadata.Labels.ContainsKey(key)) continue;
            pod = pod with { Metadata = pod.Metadata with { Labels = pod.Metadata.Labels.With(key, value) } };
        }
        return pod;
    }
}
