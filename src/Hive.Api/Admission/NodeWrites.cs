using Hive.Admission;
using Hive.Api.Authorization;
using Hive.Api.Certificates;
using Hive.Objects;

namespace Hive.Api.Admission;

/// <summary>
/// Restricts the content that a drone may write: its own Node without protected labels and taints,
/// its own lease, and mirror pods on its own node that refer to no other object. Without the last
/// rule, a drone could create a pod that refers to any Secret, and then read that Secret.
/// </summary>
public sealed class NodeWrites : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        string node = call.Writer.NodeName;
        if (node.Length == 0) return null;
        // An update of the status drops most other changes. They are refused all the same, as in Kubernetes.
        string? problem = (call.Subresource == "status" ? call.Submitted : call.New, call.Old) switch
        {
            (Node made, _) when made.Metadata.Name != node => $"node \"{node}\" is not allowed to modify node \"{made.Metadata.Name}\"",
            (Node made, var old) => JudgeNode(node, made, old as Node, (call.Submitted as Node)?.Spec.ConfigSource),
            (Lease lease, _) when lease.Metadata.Namespace != NodeRestriction.LeaseNamespace =>
                $"can only access leases in the \"{NodeRestriction.LeaseNamespace}\" system namespace",
            (Lease lease, _) when lease.Metadata.Name != node => "can only access node lease with the same name as the requesting node",
            (CSINode made, _) when made.Metadata.Name != node => "can only access CSINode with the same name as the requesting node",
            (Pod pod, null) => JudgePod(node, pod, call),
            (Pod pod, Pod old) when call.Subresource == "status" => JudgePodStatus(node, pod, old),
            (Pod, _) => call.Subresource.Length == 0 ? "unexpected operation \"UPDATE\"" : Unexpected(call.Subresource),
            (PersistentVolumeClaim claim, PersistentVolumeClaim old) when call.Subresource == "status" => JudgeClaim(node, claim, old),
            (PersistentVolumeClaim, _) => "may only update PVC status",
            (CertificateSigningRequest request, null) => JudgeSigning(call.Writer.Name, request),
            _ => null,
        };
        return problem is null ? null : AdmissionErrors.Forbidden(call, problem);
    }

    internal static string Unexpected(string subresource) =>
        $"unexpected pod subresource \"{subresource}\", only 'status' and 'eviction' are allowed";

    private static string? JudgePodStatus(string node, Pod pod, Pod old)
    {
        if (old.Spec.NodeName != node) return $"node \"{node}\" can only update pod status for pods with spec.nodeName set to itself";
        if (!pod.Metadata.Labels.Equals(old.Metadata.Labels)) return $"node \"{node}\" cannot update labels through pod status";
        return pod.Status.ResourceClaimStatuses.SequenceEqual(old.Status.ResourceClaimStatuses)
            ? null
            : $"node \"{node}\" cannot update resource claim statuses";
    }

    /// <summary>A node reports only how far it has expanded the volume.</summary>
    private static string? JudgeClaim(string node, PersistentVolumeClaim claim, PersistentVolumeClaim old)
    {
        byte[] Rest(PersistentVolumeClaim of) => HiveJson.Write(old with
        {
            Metadata = of.Metadata with { ManagedFields = [], ResourceVersion = "" },
            Spec = of.Spec,
            Status = of.Status with
            {
                Capacity = old.Status.Capacity,
                Conditions = [],
                AllocatedResources = old.Status.AllocatedResources,
                AllocatedResourceStatuses = StringMap.Empty,
            },
        });
        return Rest(claim).AsSpan().SequenceEqual(Rest(old))
            ? null
            : $"node \"{node}\" is not allowed to update fields other than status.capacity and status.conditions";
    }

    private static string? JudgeSigning(string user, CertificateSigningRequest request) =>
        request.Spec.SignerName is SigningRules.Nodes or "kubernetes.io/kubelet-serving"
        && SigningRules.NamesOf(request)?.CommonName != user
            ? $"can only create a node CSR with CN={user}"
            : null;

    private static string? JudgeNode(string node, Node made, Node? old, NodeConfigSource? configSource)
    {
        // A node may set taints when it registers. Later only administrators may change them.
        if (old is not null && !made.Spec.Taints.SequenceEqual(old.Spec.Taints)) return $"node \"{node}\" is not allowed to modify taints";
        // With an owner that does not exist, the garbage collector would delete the Node, and the drone could register without taints.
        if (old is not null && !made.Metadata.OwnerReferences.SequenceEqual(old.Metadata.OwnerReferences))
        {
            return $"node \"{node}\" is not allowed to modify ownerReferences";
        }
        if (configSource is not null && configSource != old?.Spec.ConfigSource)
        {
            return $"node \"{node}\" is not allowed to update configSource to a new non-nil configSource";
        }
        if (!made.Spec.PodCIDRs.SequenceEqual(old?.Spec.PodCIDRs ?? []))
        {
            return $"node \"{node}\" is not allowed to choose the addresses of its pods";
        }
        foreach (string name in (string[])[TunnelIdentity.Annotation, TunnelIdentity.EndpointAnnotation])
        {
            bool isChanged = made.Metadata.Annotations.Get(name) != old?.Metadata.Annotations.Get(name);
            if (isChanged) return $"node \"{node}\" is not allowed to modify the annotation {name}";
        }
        IReadOnlyList<string> labels = NodeLabels.ForbiddenChanges(old?.Metadata.Labels ?? StringMap.Empty, made.Metadata.Labels);
        if (labels.Count == 0) return null;
        string list = string.Join(", ", labels);
        return old is null
            ? $"node \"{node}\" is not allowed to set the following labels: {list}"
            : $"is not allowed to modify labels: {list}";
    }

    private static string? JudgePod(string node, Pod pod, AdmissionCall call)
    {
        if (!MirrorPod.Is(pod))
        {
            return $"pod does not have \"{MirrorPod.Annotation}\" annotation, node \"{node}\" can only create mirror pods";
        }
        if (pod.Spec.NodeName != node) return $"node \"{node}\" can only create pods with spec.nodeName set to itself";
        if (pod.Metadata.OwnerReferences is not [{ ApiVersion: "v1", Kind: "Node" } owner] || owner.Name != node)
        {
            return $"node \"{node}\" can only create pods with an owner reference set to itself";
        }
        if (owner.Controller != true) return $"node \"{node}\" can only create pods with a controller owner reference set to itself";
        if (owner.BlockOwnerDeletion == true) return $"node \"{node}\" must not set blockOwnerDeletion on an owner reference";
        string uid = call.Cluster.Find<Node>("", node)?.Metadata.Uid ?? "";
        if (owner.Uid != uid) return $"node {node} UID mismatch: expected {uid} got {owner.Uid}";
        foreach ((string resource, _) in PodReferences.Of(pod))
        {
            return $"node \"{node}\" can not create pods that reference {(resource == PodReferences.ServiceAccounts ? "a service account" : resource)}";
        }
        VolumeProjection[] sources = [.. pod.Spec.Volumes.SelectMany(volume => volume.Projected?.Sources ?? [])];
        string? other = sources.Any(source => source.ServiceAccountToken is not null) ? "a service account"
            : sources.Any(source => source.ClusterTrustBundle is not null) ? "clustertrustbundles"
            : pod.Spec.ResourceClaims.Count > 0 ? "resourceclaims" : null;
        return other is null ? null : $"node \"{node}\" can not create pods that reference {other}";
    }
}
