using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Keeps an upgrade of Hive from starting a rollout. A Deployment can have fields that an earlier
/// release dropped from its ReplicaSet, because their feature was off.
/// </summary>
internal static class UpgradedTemplates
{
    /// <summary>True if the set lacks such fields, and the Deployment has not changed since the set counted as its new one.</summary>
    public static bool IsStillNew(ReplicaSet set, Deployment deployment)
    {
        bool isUnchanged = deployment.Status.ObservedGeneration == deployment.Metadata.Generation;
        bool hadNewSet = deployment.Status.UpdatedReplicas > 0;
        bool isLatest = DeploymentAnnotations.RevisionOf(set) == DeploymentAnnotations.RevisionOf(deployment);
        return isUnchanged && hadNewSet && isLatest && FeatureFields.NewIn(deployment.Spec.Template, set.Spec.Template).Count > 0;
    }
}
