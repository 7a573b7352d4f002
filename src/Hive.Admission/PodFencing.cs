using Hive.Objects;

namespace Hive.Admission;

/// <summary>Decides whether a pod is fenced when it gets its node, and keeps the decision afterwards. See <see cref="Fencing"/>.</summary>
public sealed class PodFencing : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.New is not Pod pod) return null;
        var old = call.Old as Pod;
        Warn(call, old, pod);
        if (old is { Spec.NodeName.Length: > 0 }) call.New = Fencing.Kept(old, pod);
        else if (pod.Spec.NodeName.Length > 0) call.New = Decide(pod, call.Cluster, namesNode: old is null);
        return null;
    }

    /// <summary>The pod with the decision. A pod that cannot run on another node is not fenced, because nothing would be gained.</summary>
    /// <param name="namesNode">True if the pod's author has chosen its node.</param>
    public static Pod Decide(Pod bound, IClusterReader cluster, bool namesNode)
    {
        // The pod may be a copy of another one.
        bound = Fencing.With(bound, null);
        if (StandbyClaims.AreUsedBy(bound, cluster)) return Fencing.With(bound, !namesNode && Fencing.ChoiceOf(bound) != false);
        // A leader of an earlier release would take every pod with an identity as fenced.
        if (!Fencing.HasIdentity(bound) || cluster.Settings.IsInherited) return bound;
        bool wanted = Fencing.ChoiceOf(bound) ?? cluster.Settings.Get(SettingTable.FenceStatefulSets);
        return Fencing.With(bound, wanted && !namesNode && PodMobility.OtherNodes(bound, cluster).Any());
    }

    private static void Warn(AdmissionCall call, Pod? old, Pod pod)
    {
        string? written = pod.Metadata.Annotations.Get(Fencing.UniqueAnnotation);
        if (written == old?.Metadata.Annotations.Get(Fencing.UniqueAnnotation)) return;
        if (written is not null && Fencing.ChoiceOf(pod) is null)
        {
            call.Warnings.Add($"the annotation {Fencing.UniqueAnnotation} has no effect unless it is \"true\" or \"false\"");
        }
        else if (old is { Spec.NodeName.Length: > 0 })
        {
            call.Warnings.Add($"the annotation {Fencing.UniqueAnnotation} does not change the fencing of a pod that has a node already");
        }
    }
}
