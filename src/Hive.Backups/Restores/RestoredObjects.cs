using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Backups.Restores;

/// <summary>A change of a saved state.</summary>
/// <param name="After">Null if the object is dropped.</param>
internal sealed record StateChange(HiveObject Before, HiveObject? After);

/// <summary>Decides what a restored state keeps of volumes. It reads claims, volumes, pods, namespaces and ConfigMaps. Pure.</summary>
internal static class RestoredObjects
{
    /// <summary>For every restored state. The drones' disks may be newer, so it must order no deletion there.</summary>
    public static IEnumerable<StateChange> ForNewerDisks(IReadOnlyList<HiveObject> saved)
    {
        foreach (ConfigMap record in saved.OfType<ConfigMap>().Where(map => DeletedVolume.Of(map) is not null))
        {
            yield return new(record, null);
        }
        HashSet<string> lasting = LastingClaims(saved);
        foreach (PersistentVolume volume in saved.OfType<PersistentVolume>())
        {
            // A move may have been cancelled or reversed since, and a new volume may have been used.
            StringMap notes = volume.Metadata.Annotations.Without(VolumeMove.Verified).Without(VolumeMove.From)
                .Without(VolumeRecovery.Annotation);
            if (LocalStorage.IsNew(volume)) notes = notes.Without(LocalStorage.UsedAnnotation);
            if (StandbyStorage.RecordOf(volume) is { } standby)
            {
                // Another node may have become its primary since.
                notes = notes.With(StandbyStorage.Annotation, StandbyJson.Write(standby with { IsUnconfirmed = true, Accepted = null }));
            }
            bool losesClaim = volume.Spec.ClaimRef is { Uid.Length: > 0 } held && !lasting.Contains(held.Uid);
            string policy = losesClaim ? PersistentVolumeReclaimPolicy.Retain : volume.Spec.PersistentVolumeReclaimPolicy;
            if (notes.Equals(volume.Metadata.Annotations) && policy == volume.Spec.PersistentVolumeReclaimPolicy) continue;
            yield return new(volume, volume with
            {
                Metadata = volume.Metadata with { Annotations = notes },
                Spec = volume.Spec with { PersistentVolumeReclaimPolicy = policy },
            });
        }
    }

    /// <summary>For new machines. Local claims lose their volumes and wait for data, and their pods follow that data.</summary>
    public static IEnumerable<StateChange> ForNewMachines(IReadOnlyList<HiveObject> saved, BackupManifest manifest, string backupId)
    {
        Pod[] pods = [.. saved.OfType<Pod>()];
        HashSet<(string, string)> unbound = [], changed = [];
        foreach (ClaimFacts facts in ClaimFacts.Of(saved.OfType<PersistentVolumeClaim>(), saved.OfType<PersistentVolume>(), pods))
        {
            PersistentVolumeClaim claim = RestoredClaim.Of(facts, manifest, backupId).Claim;
            if (ReferenceEquals(claim, facts.Claim)) continue;
            if (facts.LocalVolume is { } volume) yield return new(volume, null);
            yield return new(facts.Claim, claim);
            changed.Add((claim.Namespace, claim.Name));
            if (claim.Spec.VolumeName.Length == 0) unbound.Add((claim.Namespace, claim.Name));
        }
        foreach (Pod pod in pods.Where(pod => !PodStatuses.HasEnded(pod)))
        {
            (string, string)[] claims = [.. PodClaims.Of(pod).Select(name => (pod.Namespace, name))];
            if (!changed.Overlaps(claims)) continue;
            yield return new(pod, pod.Metadata.DeletionTimestamp is not null ? null : pod with
            {
                Spec = unbound.Overlaps(claims) ? pod.Spec with { NodeName = "" } : pod.Spec,
                Status = new PodStatus { Phase = PodPhase.Pending, QosClass = pod.Status.QosClass },
            });
        }
    }

    /// <summary>The UIDs of the claims that are not being deleted, by themselves or with their namespace or their pod.</summary>
    private static HashSet<string> LastingClaims(IReadOnlyList<HiveObject> saved)
    {
        static bool IsEnding(HiveObject value) => value.Metadata.DeletionTimestamp is not null;
        HashSet<string> ending = [.. saved.OfType<Namespace>().Where(IsEnding).Select(space => space.Name)];
        HashSet<string> pods = [.. saved.OfType<Pod>().Where(pod => !IsEnding(pod)).Select(pod => pod.Metadata.Uid)];
        return [.. saved.OfType<PersistentVolumeClaim>()
            .Where(claim => !IsEnding(claim) && !ending.Contains(claim.Namespace))
            .Where(claim => claim.Metadata.OwnerReferences.All(owner => owner.Kind != "Pod" || pods.Contains(owner.Uid)))
            .Select(claim => claim.Metadata.Uid)];
    }
}
