using Hive.Admission;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Control.Controllers;

/// <summary>Facts about a pod on a node that is not ready, for all controllers that may replace or remove it.</summary>
internal static class StrandedPods
{
    /// <summary>These facts depend on too many objects to watch. So a pod that cannot move is looked at again after this pause.</summary>
    public static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(5);

    /// <summary>The resources that these facts depend on.</summary>
    public static IReadOnlyList<Watch> Reads { get; } =
    [
        .. new[]
        {
            Resources.PersistentVolumeClaims, Resources.PersistentVolumes, Resources.Deployments, Resources.ReplicaSets,
            Resources.Of<ReplicationController>(), Resources.StatefulSets, Resources.DaemonSets, Resources.Jobs,
        }.Select(Watch.ReadOnly),
    ];

    /// <summary>True if a ready node would accept a successor of the pod, when it has room.</summary>
    public static bool CanRunElsewhere(IView view, Pod pod) =>
        TemplateOf(view, pod) is not { NodeName.Length: > 0 }
        && PodMobility.OtherNodes(pod, new ViewReader(view, [])).Any(node => Accepts(node, pod));

    /// <summary>True if a second copy does no harm while this one may still run.</summary>
    public static bool MayRunTwice(IView view, Pod pod)
    {
        if (OwnerFacts.ControllerOf(pod) is not { Kind: "ReplicaSet" or "ReplicationController" }) return false;
        if (Fencing.HasIdentity(pod)) return false;
        if (OwnerOf(view, pod) is ReplicaSet set
            && OwnerOf(view, set) is Deployment { Spec.Strategy.Type: DeploymentStrategyType.Recreate })
        {
            return false;
        }
        return PodMobility.SharedClaims(pod).All(name => view.Find<PersistentVolumeClaim>(pod.Namespace, name) is { } claim
            && claim.Value.Spec.AccessModes.Any(mode => mode is "ReadWriteMany" or "ReadOnlyMany"));
    }

    /// <summary>True if the user has written a toleration for the taint, even one that equals the default.</summary>
    public static bool HasOwnToleration(IView view, Pod pod, Taint taint) =>
        pod.Spec.Tolerations.Any(toleration => TaintMatch.Tolerates(toleration, taint) && !NodeFailureTolerations.IsAdded(pod, toleration))
        || (TemplateOf(view, pod) is { } template && NodeTaints.IsTolerated(template.Tolerations, taint));

    /// <summary>
    /// True if the pod's ReplicaSet is refused new pods. The cause may be a webhook that this very
    /// pod serves. A quota does not count, because the deletion of the pod frees it.
    /// </summary>
    public static bool IsSuccessorRefused(IView view, Pod pod) =>
        OwnerOf(view, pod) is ReplicaSet set && set.Status.Conditions.Find(ReplicaCounts.ReplicaFailure) is { } failure
        && failure.Reason != Refusal.FailedDelete
        && !failure.Message.Contains(MessageParts.ExceededQuota, StringComparison.Ordinal);

    private static bool Accepts(Node node, Pod pod) =>
        NodeTaints.ReadyStatus(node) == ConditionStatus.True && node.Spec.Taints.All(
            taint => taint.Effect == TaintEffect.PreferNoSchedule || NodeTaints.IsTolerated(pod.Spec.Tolerations, taint));

    public static HiveObject? OwnerOf(IView view, HiveObject owned) =>
        OwnerFacts.ControllerOf(owned) is { } owner ? view.FindUid(owner.Uid)?.Object : null;

    /// <summary>Null for a pod without a controller, or with one of a kind that Hive does not know.</summary>
    private static PodSpec? TemplateOf(IView view, Pod pod) => OwnerOf(view, pod) switch
    {
        ReplicaSet set => set.Spec.Template.Spec,
        ReplicationController controller => controller.Spec.Template?.Spec,
        StatefulSet set => set.Spec.Template.Spec,
        DaemonSet set => set.Spec.Template.Spec,
        Job job => job.Spec.Template.Spec,
        _ => null,
    };
}
