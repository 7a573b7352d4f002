using Hive.Objects;

namespace Hive.Backups;

/// <summary>A claim with what the other objects of its state say about it. Pure.</summary>
/// <param name="Volume">The volume that the claim names, if that names the claim too.</param>
/// <param name="IsScratch">True for the claim of an ephemeral volume, whose data is not meant to outlive its pod.</param>
internal sealed record ClaimFacts(PersistentVolumeClaim Claim, PersistentVolume? Volume, bool IsScratch)
{
    /// <summary>True if its deletion waits for a pod that goes on using it.</summary>
    public bool IsHeldByPod { get; init; }

    /// <summary>Its volume, if that is a folder of a drone.</summary>
    public PersistentVolume? LocalVolume => Volume is not null && LocalStorage.Owns(Volume) ? Volume : null;

    /// <summary>True if it was bound, and its volume is gone or belongs to another claim now.</summary>
    public bool IsLost => Volume is null && Claim.Status.Phase is PersistentVolumeClaimPhase.Bound or PersistentVolumeClaimPhase.Lost;

    /// <summary>The origin of the data for which its pods wait. Null if they do not wait.</summary>
    public string? Awaited => Claim.Metadata.Annotations.Get(LocalStorage.AwaitingData);

    /// <param name="space">Empty for all namespaces.</param>
    public static ClaimFacts[] Of(SavedState state, string space = "") =>
        Of(state.All<PersistentVolumeClaim>(space), state.All<PersistentVolume>(), state.All<Pod>(space));

    public static ClaimFacts[] Of(IEnumerable<PersistentVolumeClaim> claims, IEnumerable<PersistentVolume> volumes, IEnumerable<Pod> pods)
    {
        ILookup<string, PersistentVolume> named = volumes.ToLookup(volume => volume.Name);
        HashSet<(string, string, string?)> ephemeral =
        [
            .. from pod in pods
               from volume in pod.Spec.Volumes
               where volume.Ephemeral is not null
               select (pod.Namespace, pod.Metadata.Uid, PodClaims.NameOf(pod.Name, volume)),
        ];
        HashSet<(string, string)> used =
        [
            .. from pod in pods
               where PodStatuses.IsActive(pod)
               from name in PodClaims.Of(pod)
               select (pod.Namespace, name),
        ];
        return [.. claims.Select(claim => new ClaimFacts(claim,
            named[claim.Spec.VolumeName].FirstOrDefault(volume => ClaimReference.Names(volume, claim)),
            claim.Metadata.OwnerReferences.Any(owner => ephemeral.Contains((claim.Namespace, owner.Uid, claim.Name))))
        {
            IsHeldByPod = claim.Metadata.DeletionTimestamp is not null && used.Contains((claim.Namespace, claim.Name)),
        })];
    }
}
