using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Keeps the next pod of an owner with one unique replica from being created while an earlier one may still run.</summary>
internal static class UniqueReplica
{
    /// <param name="owner">A ReplicaSet or a ReplicationController that lacks a pod.</param>
    public static bool MustWait(IView view, HiveObject owner, int replicas, PodTemplateSpec template, OwnedPods pods)
    {
        if (StrandedPods.OwnerOf(view, owner) is Deployment deployment)
        {
            return Fencing.RunsOnce(deployment) && view.All<Pod>(deployment.Namespace).Any(pod => IsPredecessor(view, pod, deployment));
        }
        if (!Fencing.RunsOnce(replicas, template)) return false;
        // The deleted Deployment may have a successor, and the garbage collector is about to delete this ReplicaSet.
        bool hasLostDeployment = OwnerFacts.ControllerOf(owner) is { Kind: "Deployment" };
        return hasLostDeployment || pods.Stopping.Count > 0;
    }

    /// <summary>True for an ending pod of this Deployment, or of a deleted one with its name.</summary>
    private static bool IsPredecessor(IView view, Stored<Pod> stored, Deployment deployment)
    {
        Pod pod = stored.Value;
        if (PodStatuses.HasEnded(pod)) return false;
        if (!stored.IsTerminating && !SingleWriter.HasLostOwner(view, pod)) return false;
        if (OwnerFacts.ControllerOf(pod) is not { } set) return Selector.Of(deployment.Spec.Selector).Matches(pod.Metadata.Labels);
        if (view.FindUid(set.Uid)?.Object is { } present && Ownership.IsControlledBy(present, deployment.Metadata.Uid)) return true;
        return set.Name == $"{deployment.Name}-{pod.Metadata.Labels.Get(DeploymentAnnotations.HashLabel)}";
    }
}
