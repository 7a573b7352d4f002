using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Keeps the new pod of a Deployment with one replica from a volume that its old pod still writes.</summary>
internal static class SingleWriter
{
    /// <summary>The end of a pod wakes only its own ReplicaSet. A ReplicaSet that waits for another's pod looks again after this pause.</summary>
    public static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>True if the Deployment's old pod must end before its next one is created.</summary>
    public static bool Guards(IView view, Deployment deployment) => GuardedClaims(view, deployment).Any();

    /// <summary>Finds an ending pod for which the ReplicaSet's next pod must wait. Returns null if there is none.</summary>
    public static Pod? FindPredecessor(IView view, HiveObject set)
    {
        if (StrandedPods.OwnerOf(view, set) is not Deployment deployment) return null;
        string[] claims = [.. GuardedClaims(view, deployment)];
        if (claims.Length == 0) return null;
        foreach (Stored<Pod> pod in view.All<Pod>(deployment.Namespace))
        {
            if (PodStatuses.HasEnded(pod.Value)) continue;
            if (!RolloutOverlap.WrittenClaims(pod.Value.Spec).Any(claims.Contains)) continue;
            if (pod.IsTerminating || HasLostOwner(view, pod.Value)) return pod.Value;
        }
        return null;
    }

    private static IEnumerable<string> GuardedClaims(IView view, Deployment deployment)
    {
        foreach (string name in RolloutOverlap.ClaimsOf(deployment))
        {
            PersistentVolumeClaim? claim = view.Find<PersistentVolumeClaim>(deployment.Namespace, name)?.Value;
            PersistentVolume? volume = view.Find<PersistentVolume>("", claim?.Spec.VolumeName ?? "")?.Value;
            if (RolloutOverlap.Judge(deployment, claim, volume, view.Settings) == OverlapVerdict.Guarded) yield return name;
        }
    }

    /// <summary>True for a pod that the garbage collector is about to delete.</summary>
    public static bool HasLostOwner(IView view, Pod pod)
    {
        if (OwnerFacts.ControllerOf(pod) is not { Kind: "ReplicaSet" }) return false;
        if (StrandedPods.OwnerOf(view, pod) is not { } set) return true;
        return OwnerFacts.ControllerOf(set) is { Kind: "Deployment" } && StrandedPods.OwnerOf(view, set) is null;
    }
}
